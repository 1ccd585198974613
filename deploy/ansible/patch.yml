# Upgrades, restarts or reboots the machines of the inventory's group `lyncpin`, one at a time (docs/operate/upgrade.md):
#   ansible-playbook -i INVENTORY patch.yml [-e lyncpin_package=$PWD/lyncpin_NEW.deb] [-e lyncpin_reboot=true]
# The first failure ends the run, and the remaining machines keep running. Remove its cause, and run the playbook again.
- name: Find a machine that an earlier run has left unfinished
  hosts: lyncpin
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait for a machine that reboots
      ansible.builtin.wait_for_connection:
        timeout: 90

    - name: Read the status
      ansible.builtin.command: lyncpin ctl --json status
      register: status
      check_mode: false
      changed_when: false
      failed_when: false

    # The other machines may not stop until this one has restarted.
    - name: Put a machine first if it is down or drained, or has the turn
      vars:
        report: "{{ status.stdout | default('{}', true) | from_json }}"
      when: >-
        report.node is not defined
        or report.node.service.is_draining | default(false)
        or ('turn/' + report.node.name) in (report.cluster.troubles | default([]) | map(attribute='what'))
      ansible.builtin.group_by:
        key: lyncpin_unfinished

- name: Patch Lyncpin
  hosts: "{{ groups.lyncpin_unfinished | default([]) + ['lyncpin'] }}"
  become: true
  gather_facts: false
  serial: 1
  vars:
    report: "{{ status.stdout | default('{}', true) | from_json }}"
  tasks:
    - name: Install the package, which restarts nothing
      when: lyncpin_package is defined
      block:
        - name: Copy the package
          ansible.builtin.copy:
            src: "{{ lyncpin_package }}"
            dest: /var/cache/apt/archives/lyncpin.deb
            mode: "0644"

        # dpkg finishes an installation that was interrupted. If that fails, apt-get repairs it or names the reason.
        # Unlike the module `apt` with a file, apt-get waits while automatic updates run. Its progress would bury the reason.
        - name: Run apt-get
          ansible.builtin.shell: |
            dpkg --configure --pending
            apt-get install --yes --reinstall --allow-downgrades /var/cache/apt/archives/lyncpin.deb \
              -o DPkg::Lock::Timeout=90 -o quiet::NoProgress=true
          environment:
            DEBIAN_FRONTEND: noninteractive

    # Add your other updates here, before the turn.

    # The time limit ends the wait for an obstacle, but never a drain. The retries also cover a service that is starting.
    - name: Wait for the turn, and drain
      ansible.builtin.command: lyncpin ctl prepare-stop --timeout 15s
      register: turn
      until: turn is succeeded
      retries: 2
      delay: 15

    - name: Restart the services
      when: not lyncpin_reboot | default(false) | bool
      ansible.builtin.command: systemctl try-restart lyncpin lyncpin-witness lyncpin-cisco@*

    - name: Reboot
      when: lyncpin_reboot | default(false) | bool
      ansible.builtin.reboot:

    - name: Check the result
      when: not ansible_check_mode
      block:
        # A single machine is never "ready for an upgrade", because no other one can serve its users.
        - name: Wait until Lyncpin is ready again
          ansible.builtin.command: lyncpin ctl --json status
          register: status
          until: >-
            report.cluster.ready_for_upgrade.is_so | default(false)
            or (report.cluster.nodes | default([]) | length < 2
                and report.node.service.is_ready | default(false)
                and not report.node.service.serves_alone | default(false))
          retries: 15
          delay: 5
          changed_when: false
          # The whole status would bury the reason.
          no_log: true
      rescue:
        - name: Name the obstacle
          ansible.builtin.fail:
            msg:
              - "This machine has restarted, but the site is not ready: {{ report.health.headline | default(report.error) | default('it does not answer') }}"
              - "{{ report.cluster.ready_for_upgrade.reasons | default([]) | join('; ') }}"
