# A pair and its witness: three pods, never two on one machine. Needs three machines, a storage class that is durable and local (a network
# volume's fsync is slow), and the image where they can fetch it.
# docs/install/containers.md has the steps: create the Secret lyncpin-certs, apply this file, and store site.toml once.
# Voters 1 and 2 are the pods node-0 and node-1, voter 3 is witness-0. All start at once: they need each other to elect a leader.
# `kubectl -n lyncpin exec node-0 -- lyncpin ctl --config /run/lyncpin/lyncpin.toml status` shows the pair.
# Front ends and browsers connect to HAProxy pods, because a Service cannot use a node that serves alone as the last resort.
# A pod whose volume is lost takes its records from the others. A new image: docs/operate/upgrade.md#in-kubernetes. Metrics: prometheus/kubernetes.yml.
apiVersion: v1
kind: Service
metadata:
  name: voters
  namespace: lyncpin
  labels: { app: lyncpin }
spec:
  # Headless: each voter by its own name, ready or not, because they need each other to become ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: lyncpin }
  ports:
    - { name: cluster, port: 7400 }
    - { name: admin, port: 8480 }
---
apiVersion: v1
kind: Service
metadata:
  name: sip
  namespace: lyncpin
  labels: { app: lyncpin }
spec:
  type: LoadBalancer
  # The front ends' addresses stay what they are, so that HAProxy can check them.
  externalTrafficPolicy: Local
  selector: { app: lyncpin-balancer }
  ports:
    - { name: sips, port: 5065, targetPort: sip }
---
apiVersion: v1
kind: Service
metadata:
  name: phone-page
  namespace: lyncpin
  labels: { app: lyncpin }
spec:
  # phone.contoso.com resolves to this Service.
  type: LoadBalancer
  # The browsers' addresses stay what they are, so that HAProxy can check them.
  externalTrafficPolicy: Local
  selector: { app: lyncpin-balancer }
  ports:
    - { name: https, port: 443, targetPort: phone-page }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lyncpin
  namespace: lyncpin
spec:
  # One voter at a time, and only while the other two are well.
  maxUnavailable: 1
  selector: { matchLabels: { app: lyncpin } }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lyncpin
  namespace: lyncpin
  labels: { app: lyncpin }
data:
  # Settings of all voters. The start script puts [node] before them, and keeps only the needed ones for a witness.
  cluster.toml: |
    [cluster]
    name = "contoso"
    without_quorum = "serve_alone"
    [[cluster.voter]]
    id = 1
    address = "node-0.voters.lyncpin.svc.cluster.local:7400"
    [[cluster.voter]]
    id = 2
    address = "node-1.voters.lyncpin.svc.cluster.local:7400"
    [[cluster.voter]]
    id = 3
    address = "witness-0.voters.lyncpin.svc.cluster.local:7400"
    role = "witness"
  # The site's first settings. Store them once with `lyncpin ctl config apply`; afterwards, change them on the admin page.
  site.toml: |
    [sip]
    fqdn = "rccgw.contoso.com"
    # The front ends, and the network of the HAProxy pods. HAProxy checks a front end's address, the node its certificate.
    trusted_peers = ["192.0.2.10", "192.0.2.11", "10.0.0.0/8"]
    peer_names = ["pool01.contoso.com"]
    [sip.tls]
    ca = "/certs/sip-ca.pem"
    require_client_eku = false
    [[cti]]
    name = "cm1"
    address = "csta://192.0.2.21:8800"
    [phone_page]
    # The network of the HAProxy pods. HAProxy checks a browser's address.
    trusted_peers = ["10.0.0.0/8"]
  # Of SIP and the phone page, only listeners and certificates belong here. Any other key would make their forms read-only.
  node.toml: |
    [sip]
    listen = ["mtls://0.0.0.0:5065"]
    [sip.tls]
    cert = "/certs/sip.pem"
    key = "/certs/sip.key"
    [phone_page]
    listen = ["tls://0.0.0.0:8443"]
    cert = "/certs/phone.pem"
    key = "/certs/phone.key"
    [admin]
    # The first one is for `lyncpin ctl` in the pod itself.
    listen = ["tcp://127.0.0.1:8481", "tls://0.0.0.0:8480"]
    cert = "/certs/sip.pem"
    key = "/certs/sip.key"
    # The machines' own addresses, from which probes come, and those of HAProxy and Prometheus.
    trusted_peers = ["10.0.0.0/8", "127.0.0.1"]
    secret_file = "/certs/admin-token"
    [users]
    file = "/config/users.csv"
    [log]
    format = "json"
  witness.toml: |
    [admin]
    # The first one is for `lyncpin ctl` in the pod itself.
    listen = ["tcp://127.0.0.1:8481", "tls://0.0.0.0:8480"]
    cert = "/certs/node-3.pem"
    key = "/certs/node-3.key"
    # The machines' own addresses, from which probes come, and Prometheus'.
    trusted_peers = ["10.0.0.0/8", "127.0.0.1"]
    secret_file = "/certs/admin-token"
    [log]
    format = "json"
  users.csv: |
    sip,line,device,partition,licensed
    sip:alice@contoso.com,tel:+14255550101;ext=5101,5101,,true
  start.sh: |
    set -eu
    role=$1
    if [ "$role" = witness ]; then id=3 own=/certs; else id=$((${HOSTNAME##*-} + 1)) own=/voter; fi
    file=/run/lyncpin/lyncpin.toml
    {
        printf '[node]\nid = %s\ndata_dir = "/var/lib/lyncpin"\nstored_settings = true\n' "$id"
        cat /config/cluster.toml
        printf '[cluster.tls]\ncert = "%s.pem"\nkey = "%s.key"\nca = "/certs/voters-ca.pem"\n' "$own/node-$id" "$own/node-$id"
        if [ "$role" = witness ]; then cat /config/witness.toml; else cat /config/node.toml; fi
    } >"$file"
    if [ "$role" = witness ]; then exec lyncpin witness --config "$file"; fi
    exec lyncpin serve --config "$file"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
  namespace: lyncpin
  labels: { app: lyncpin }
spec:
  serviceName: voters
  replicas: 2
  podManagementPolicy: Parallel
  # One at a time, each when the one before is ready: no user is signed out.
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 15
  selector: { matchLabels: { app: lyncpin } }
  template:
    metadata:
      labels: { app: lyncpin, lyncpin/role: node }
    spec:
      # The phone system decides how long a node needs to hand its users over.
      terminationGracePeriodSeconds: 600
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: lyncpin } }
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: lyncpin
          image: lyncpin:0.10.0
          command: [sh, /config/start.sh, node]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: sip, containerPort: 5065 }
            - { name: phone-page, containerPort: 8443 }
            - { name: cluster, containerPort: 7400 }
            - { name: admin, containerPort: 8480 }
          # Generous: a node that is starting, or has no quorum, is alive.
          startupProbe:
            httpGet: { path: /livez, port: admin, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: admin, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          # 503 if it has no quorum, is full, hangs or is being emptied. A rolling update waits for it.
          readinessProbe:
            httpGet: { path: /readyz, port: admin, scheme: HTTPS }
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 2
          resources:
            # The limits of nodes and witness are for 25,000 users: docs/install/sizing.md.
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/lyncpin }
            - { name: config, mountPath: /config, readOnly: true }
            - { name: certs, mountPath: /certs, readOnly: true }
            # Only this pod's folder of the volume. Kubernetes does not update such a mount, so a new certificate needs a new pod.
            - { name: voter, mountPath: /voter, subPathExpr: $(POD_NAME), readOnly: true }
            - { name: run, mountPath: /run/lyncpin }
      volumes:
        - name: config
          configMap: { name: lyncpin }
        - name: certs
          secret:
            secretName: lyncpin-certs
            defaultMode: 0440
            items:
              - { key: admin-token, path: admin-token }
              - { key: voters-ca.pem, path: voters-ca.pem }
              - { key: sip-ca.pem, path: sip-ca.pem }
              - { key: sip.pem, path: sip.pem }
              - { key: sip.key, path: sip.key }
              - { key: phone.pem, path: phone.pem }
              - { key: phone.key, path: phone.key }
        - name: voter
          secret:
            secretName: lyncpin-certs
            defaultMode: 0440
            items:
              - { key: node-1.pem, path: node-0/node-1.pem }
              - { key: node-1.key, path: node-0/node-1.key }
              - { key: node-2.pem, path: node-1/node-2.pem }
              - { key: node-2.key, path: node-1/node-2.key }
        - name: run
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 8Gi } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: witness
  namespace: lyncpin
  labels: { app: lyncpin }
spec:
  serviceName: voters
  replicas: 1
  # Only when its pod is deleted: it must not be away while a node is.
  updateStrategy: { type: OnDelete }
  minReadySeconds: 15
  selector: { matchLabels: { app: lyncpin } }
  template:
    metadata:
      labels: { app: lyncpin, lyncpin/role: witness }
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: lyncpin } }
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: lyncpin
          image: lyncpin:0.10.0
          command: [sh, /config/start.sh, witness]
          ports:
            - { name: cluster, containerPort: 7400 }
            - { name: admin, containerPort: 8480 }
          # Generous: a node that is starting, or has no quorum, is alive.
          startupProbe:
            httpGet: { path: /livez, port: admin, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: admin, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          readinessProbe:
            httpGet: { path: /readyz, port: admin, scheme: HTTPS }
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 2
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/lyncpin }
            - { name: config, mountPath: /config, readOnly: true }
            - { name: certs, mountPath: /certs, readOnly: true }
            - { name: run, mountPath: /run/lyncpin }
      volumes:
        - name: config
          configMap: { name: lyncpin }
        - name: certs
          secret:
            secretName: lyncpin-certs
            defaultMode: 0440
            items:
              - { key: admin-token, path: admin-token }
              - { key: voters-ca.pem, path: voters-ca.pem }
              - { key: node-3.pem, path: node-3.pem }
              - { key: node-3.key, path: node-3.key }
        - name: run
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 8Gi } }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: balancer
  namespace: lyncpin
  labels: { app: lyncpin-balancer }
data:
  # As haproxy/tls.cfg and phone.cfg, but the health checks of SIP use the admin port, so HAProxy needs no certificate of its own.
  haproxy.cfg: |
    global
        log stdout format raw local0
        maxconn 4000
        # After a reload, the old process checks no node. So it must close its connections, which clients then open again.
        hard-stop-after 2s
        # Otherwise checks that have timed out together are repeated together, and a busy node never passes one again.
        spread-checks 20
    resolvers cluster
        parse-resolv-conf
        # If DNS fails, the last address stays in use. The health check decides.
        hold nx 1d
        hold timeout 1d
        hold refused 1d
        hold other 1d
    defaults
        mode tcp
        log global
        option dontlognull
        timeout connect 1s
        timeout client 20m
        timeout server 20m
        timeout check 1s
        option clitcpka
        option srvtcpka
        retries 3
        option redispatch 1
        default-server resolvers cluster init-addr libc,none check port 8480 check-ssl ca-file /certs/sip-ca.pem verify required verifyhost rccgw.contoso.com inter 500ms fastinter 100ms fall 2 rise 1 on-marked-down shutdown-sessions
    frontend sip
        bind :5065
        # The front ends.
        tcp-request connection reject unless { src 192.0.2.10 192.0.2.11 }
        use_backend last_resort if { nbsrv(pair) eq 0 }
        default_backend pair
    frontend alive
        mode http
        bind :5066
        monitor-uri /livez
    backend pair
        balance leastconn
        option httpchk GET /readyz
        server node1 node-0.voters.lyncpin.svc.cluster.local:5065
        server node2 node-1.voters.lyncpin.svc.cluster.local:5065
    backend last_resort
        # It is normal that this backend has no server, so its messages have at most the level notice instead of emerg.
        no log
        log stdout format raw local0 info notice
        option httpchk GET /readyz?last-resort
        http-check expect status 200
        # No answer passes while a node has a quorum. So a node that is only cut off gets no connections.
        http-check expect string-lf "%[nbsrv(pair),iif(none,alone)]"
        # If both nodes are alone, every HAProxy pod sends all connections to node1.
        server node1 node-0.voters.lyncpin.svc.cluster.local:5065 on-marked-up shutdown-backup-sessions
        server node2 node-1.voters.lyncpin.svc.cluster.local:5065 backup
    frontend phone_page
        bind :8443
        # The office.
        tcp-request connection reject unless { src 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 }
        # An open page receives a message at least every second.
        timeout client 1m
        use_backend phone_page_last_resort if { nbsrv(phone_page_nodes) eq 0 }
        default_backend phone_page_nodes
    backend phone_page_nodes
        balance leastconn
        timeout server 1m
        option httpchk GET /readyz
        default-server port 8443 ca-file /certs/phone-ca.pem verifyhost phone.contoso.com
        server node1 node-0.voters.lyncpin.svc.cluster.local:8443
        server node2 node-1.voters.lyncpin.svc.cluster.local:8443
    # As last_resort.
    backend phone_page_last_resort
        no log
        log stdout format raw local0 info notice
        timeout server 1m
        option httpchk GET /readyz?last-resort
        http-check expect status 200
        http-check expect string-lf "%[nbsrv(phone_page_nodes),iif(none,ready)]"
        default-server port 8443 ca-file /certs/phone-ca.pem verifyhost phone.contoso.com
        server node1 node-0.voters.lyncpin.svc.cluster.local:8443 on-marked-up shutdown-backup-sessions
        server node2 node-1.voters.lyncpin.svc.cluster.local:8443 backup
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: balancer
  namespace: lyncpin
  labels: { app: lyncpin-balancer }
spec:
  # One on each of the three machines, so the last machine has one.
  replicas: 3
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  selector: { matchLabels: { app: lyncpin-balancer } }
  template:
    metadata:
      labels: { app: lyncpin-balancer }
    spec:
      terminationGracePeriodSeconds: 5
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: lyncpin-balancer } }
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: haproxy
          image: docker.io/library/haproxy:2.6
          command: [haproxy, -W, -db, -f, /config/haproxy.cfg]
          ports:
            - { name: sip, containerPort: 5065 }
            - { name: phone-page, containerPort: 8443 }
            - { name: alive, containerPort: 5066 }
          livenessProbe:
            httpGet: { path: /livez, port: alive, scheme: HTTP }
          readinessProbe:
            httpGet: { path: /livez, port: alive, scheme: HTTP }
            periodSeconds: 1
          resources:
            requests: { cpu: 100m, memory: 64Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /config, readOnly: true }
            - { name: certs, mountPath: /certs, readOnly: true }
      volumes:
        - name: config
          configMap: { name: balancer }
        - name: certs
          secret:
            secretName: lyncpin-certs
            defaultMode: 0440
            items: [{ key: sip-ca.pem, path: sip-ca.pem }, { key: phone-ca.pem, path: phone-ca.pem }]
