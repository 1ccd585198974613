# Ansible's default order: all machines prepare, and then all that have succeeded reboot together.
- hosts: lyncpin
  gather_facts: false
  tasks:
    # The times have the ratio of the defaults.
    - ansible.builtin.command: lyncpin ctl prepare-stop --hold 20 --timeout 40
    - ansible.builtin.reboot:
