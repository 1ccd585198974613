# Upgrades, restarts or reboots the machines of the inventory's group `lyncpin`, one at a time (docs/operate/upgrade.md):
#   ansible-playbook -i INVENTORY patch.yml [-e lyncpin_package=$PWD/lyncpin_NEW.deb] [-e lyncpin_reboot=true]
# The first failure ends the run, and the remaining machines keep running.
- name: Patch Lyncpin
  hosts: lyncpin
  become: true
  gather_facts: false
  serial: 1
  tasks:
    - name: Install the package, which restarts nothing
      when: lyncpin_package is defined
      block:
        - name: Copy the package
          ansible.builtin.copy:
            src: "{{ lyncpin_package }}"
            dest: /var/cache/apt/archives/lyncpin.deb
            mode: "0644"

        # Unlike the module `apt` with a file, apt-get waits while automatic updates run.
        - name: Run apt-get
          ansible.builtin.command: >-
            apt-get install --yes --allow-downgrades -o DPkg::Lock::Timeout=600 /var/cache/apt/archives/lyncpin.deb
          environment:
            DEBIAN_FRONTEND: noninteractive

    # Add your other updates here, before the turn.

    - name: Wait for the turn, and drain
      ansible.builtin.command: lyncpin ctl prepare-stop

    - name: Restart the services
      when: not lyncpin_reboot | default(false) | bool
      ansible.builtin.command: systemctl try-restart lyncpin lyncpin-witness lyncpin-cisco@*

    - name: Reboot
      when: lyncpin_reboot | default(false) | bool
      ansible.builtin.reboot:

    - name: Wait until the pair is ready again
      when: not ansible_check_mode
      ansible.builtin.command: lyncpin ctl --json status
      register: status
      vars:
        cluster: "{{ (status.stdout | default('{}', true) | from_json).cluster | default({}, true) }}"
      until: cluster.ready_for_upgrade.is_so | default(false)
      retries: 200
      delay: 3
      changed_when: false
