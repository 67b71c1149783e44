# Configures and starts a cluster on machines that have the Reelmesh package.
# See "Join secrets" in docs/reference/cluster.md.
- name: Configure a Reelmesh cluster
  hosts: reelmesh
  gather_facts: false
  any_errors_fatal: true
  vars:
    config_dir: "{{ reelmesh_config_dir | default('/etc/reelmesh') }}"
    data_dir: "{{ reelmesh_data_dir | default('/var/lib/reelmesh') }}"
    node_user: "{{ reelmesh_user | default('reelmesh') }}"
    node_url: "{{ reelmesh_url | default('http://127.0.0.1:8080') }}"
    node_environment:
      REELMESH_CONFIG: "{{ config_dir }}/cluster.toml"
      REELMESH_DATA_DIR: "{{ data_dir }}"
      REELMESH_JOIN_SECRET_FILE: "{{ config_dir }}/join.secret"
      REELMESH_NODE: "{{ inventory_hostname }}"
  tasks:
    - name: Check whether the machine has joined
      ansible.builtin.stat:
        path: "{{ data_dir }}/tls/node.pem"
      register: certificate

    - name: Find the voters that have joined
      ansible.builtin.group_by:
        key: reelmesh_joined
      when: certificate.stat.exists and reelmesh_role == 'voter'
      changed_when: false

    # group_by sees only the hosts that --limit selects, but any voter in the inventory can have a cluster.
    - name: Check that a new cluster is needed
      when: "'reelmesh_joined' not in groups"
      run_once: true
      block:
        # An unreachable voter stops the play, because it could be the one that has joined.
        - name: Check whether the voters outside --limit have joined
          ansible.builtin.stat:
            path: "{{ hostvars[item].reelmesh_data_dir | default('/var/lib/reelmesh') }}/tls/node.pem"
          delegate_to: "{{ item }}"
          loop: "{{ groups.reelmesh | reject('in', ansible_play_hosts) | list }}"
          when: hostvars[item].reelmesh_role == 'voter'
          register: others

        - name: Require a joined voter in --limit if the cluster exists
          ansible.builtin.assert:
            that: joined | length == 0
            fail_msg: >-
              The cluster exists, but --limit selects no voter that can apply the configuration.
              Add one of these voters to --limit: {{ joined | join(', ') }}.
          vars:
            inspected: "{{ others.results | selectattr('stat', 'defined') | list }}"
            joined: "{{ inspected | selectattr('stat.exists') | map(attribute='item') | list }}"

        - name: Require a request to create the cluster
          ansible.builtin.assert:
            that: reelmesh_init | default('') in ansible_play_hosts
            fail_msg: No voter belongs to a cluster. To create one, pass -e reelmesh_init=NAME.

    - name: Copy the configuration
      ansible.builtin.copy:
        src: "{{ inventory_dir }}/cluster.toml"
        dest: "{{ config_dir }}/cluster.toml"
        owner: "{{ node_user }}"
        mode: "0400"
      register: configuration

    - name: Copy the join secret for the machine's role
      ansible.builtin.copy:
        src: "{{ inventory_dir }}/{{ reelmesh_role }}.secret"
        dest: "{{ config_dir }}/join.secret"
        owner: "{{ node_user }}"
        mode: "0400"
      diff: false

    - name: Set the service's environment
      ansible.builtin.lineinfile:
        path: "{{ config_dir }}/environment"
        regexp: "^{{ item.key }}="
        line: "{{ item.key }}={{ item.value }}"
        create: true
        mode: "0600"
      loop: "{{ node_environment | dict2items }}"
      diff: false

    - name: Create the data folder
      ansible.builtin.file:
        path: "{{ data_dir }}"
        state: directory
        owner: "{{ node_user }}"
        mode: "0750"
      when: not certificate.stat.exists

    # Only on request, so that an emptied machine never starts a second cluster.
    - name: Create the cluster
      ansible.builtin.command: reelmesh cluster init
      environment: "{{ node_environment }}"
      when: "'reelmesh_joined' not in groups and inventory_hostname == reelmesh_init"

    - name: Install the speech engine
      ansible.builtin.command: reelmesh transcripts setup --engine-only
      when: reelmesh_speech | default(false) | bool
      register: engine
      changed_when: "'Installing' in engine.stderr"

    - name: Start the node
      ansible.builtin.systemd:
        name: reelmesh
        enabled: true
        state: started
      tags: service

    - name: Apply the configuration
      ansible.builtin.command:
        argv: [reelmesh, apply, --server, "{{ node_url }}", "{{ config_dir }}/cluster.toml"]
      environment: "{{ node_environment }}"
      when: inventory_hostname == (groups.reelmesh_joined[0] if 'reelmesh_joined' in groups else reelmesh_init)
      register: applied
      until: applied is succeeded
      retries: 3
      changed_when: configuration is changed
      tags: apply

    - name: Show the result
      ansible.builtin.debug:
        var: applied.stdout_lines
      when: applied is not skipped
      tags: apply
