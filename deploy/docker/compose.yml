# A pair, its witness and HAProxy on one machine, for a laboratory: three voters on one machine fail together.
#   lyncpin certs --dir deploy/docker/certs --fqdn rccgw.contoso.com --client pool01.contoso.com --client haproxy.contoso.com
#   lyncpin certs --dir deploy/docker/certs --name phone.contoso.com
#   then one folder a voter, deploy/docker/node1 to node3, each with its lyncpin.toml and files (docs/install/by-files.md), readable for
#   the container's user: chown -R 10001:10001 deploy/docker/node?
# A folder holds only that voter's private keys: the witness gets node-3.key, and no key of SIP or the phone page.
# For the phone page, both nodes get the section [phone_page] and the files that the head of deploy/haproxy/phone.cfg shows.
# The nodes' folders are writable for `lyncpin ctl config adopt`, after which the admin page can change the settings.
# The voters' addresses are node1:7400, node2:7400 and witness:7400; data_dir is /var/lib/lyncpin. What docs/install/by-files.md has at 192.0.2.20 and .30
# is 172.30.65.20 here. `docker compose exec node1 lyncpin ctl status` shows the pair.
name: lyncpin

x-voter: &voter
  image: lyncpin
  build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
  # A fenced node exits and must be restarted.
  restart: always
  # The phone system decides how long a node needs to hand its users over.
  stop_grace_period: 600s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]
  ulimits: { nofile: 131072 }

services:
  node1:
    <<: *voter
    volumes: ["./node1:/etc/lyncpin", "node1:/var/lib/lyncpin"]
    networks: { pair: { ipv4_address: 172.30.65.31 } }
  node2:
    <<: *voter
    volumes: ["./node2:/etc/lyncpin", "node2:/var/lib/lyncpin"]
    networks: { pair: { ipv4_address: 172.30.65.32 } }
  witness:
    <<: *voter
    command: [witness, --config, /etc/lyncpin/lyncpin.toml]
    volumes: ["./node3:/etc/lyncpin:ro", "node3:/var/lib/lyncpin"]
    networks: { pair: { ipv4_address: 172.30.65.33 } }
  haproxy:
    image: docker.io/library/haproxy:2.6
    restart: always
    ports: ["5065:5065", "443:8443"]
    # haproxy.cfg is deploy/haproxy/tls.cfg, followed by phone.cfg from `defaults` on, with the addresses above.
    # lyncpin-check.pem, lyncpin-ca.pem and phone-ca.pem (a copy of sip-ca.pem) lie beside it, readable for the
    # image's user: chown -R 99:99 deploy/docker/haproxy
    command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
    tmpfs: ["/run/haproxy:mode=1777"]
    volumes: ["./haproxy:/etc/haproxy:ro"]
    networks: { pair: { ipv4_address: 172.30.65.20 } }

networks:
  pair: { ipam: { config: [{ subnet: 172.30.65.0/24 }] } }

volumes: { node1: {}, node2: {}, node3: {} }
