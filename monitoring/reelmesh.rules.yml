# Written by scripts/monitoring.mjs from alerts.json.
groups:
  - name: reelmesh
    rules:
      - alert: ReelmeshNodeDown
        expr: |-
          up{job=~"reelmesh.*"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is not responding."
          description: "Other nodes take over its jobs. Start Reelmesh on its machine. If it is already running, check its log and network connection."
      - alert: ReelmeshNoLeader
        expr: |-
          sum by (job) (reelmesh_raft_is_leader) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster has {{ $value }} leaders instead of one, so changes might not be saved and jobs cannot start."
          description: "Start the offline voters, and check the clocks of all voters and the network between them. No data is lost, and finished videos still play."
      - alert: ReelmeshMajorityAtRisk
        expr: |-
          max by (job) (reelmesh_raft_voters{state="up"}) - min by (job) (reelmesh_raft_voters{state="away"}) <= 2 and min by (job) (reelmesh_raft_voters{state="away"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster will lose its majority if one more voter goes offline."
          description: "If another voter fails, changes cannot be saved. Bring the offline voters back online."
      - alert: ReelmeshNotReady
        expr: |-
          reelmesh_ready == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running but not ready to serve requests."
          description: "Open /readyz on this node to see why."
      - alert: ReelmeshReplicationLag
        expr: |-
          max by (job) (reelmesh_raft_applied_index) - on (job) group_right () reelmesh_raft_applied_index > 5000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The catalogue on {{ $labels.instance }} is {{ $value }} log entries behind."
          description: "It should catch up on its own. If it does not, check its disk and network connection."
      - alert: ReelmeshUpgradeUnfinished
        expr: |-
          count by (job) (count by (job, version) (reelmesh_build_info)) > 1 or min by (job) (reelmesh_program_level) > max by (job) (reelmesh_cluster_level)
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "A cluster upgrade has been in progress for more than a day."
          description: "Upgrade all nodes to the same version, and start any that are offline. Run reelmesh nodes ls to see what the cluster is waiting for."
      - alert: ReelmeshDiskNearlyFull
        expr: |-
          reelmesh_node_disk_free_bytes / reelmesh_node_disk_total_bytes < 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk space left."
          description: "Permanently delete videos you no longer need, or add disk space. A node with a full disk cannot accept uploads or render."
      - alert: ReelmeshDiskFullSoon
        expr: |-
          predict_linear(reelmesh_node_disk_free_bytes[6h], 86400) < 0 and reelmesh_node_disk_free_bytes / reelmesh_node_disk_total_bytes < 0.4
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The disk on {{ $labels.instance }} is predicted to fill up within a day."
          description: "Permanently delete videos you no longer need, or add disk space. A node with a full disk cannot accept uploads or render."
      - alert: ReelmeshOriginDown
        expr: |-
          reelmesh_origin_up == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot access the origin."
          description: "Run reelmesh doctor on its machine to find the cause. Finished renders are kept on the nodes and published when the origin is available again."
      - alert: ReelmeshWorkerCannotPublish
        expr: |-
          max by (job, worker) (reelmesh_worker_publish_problem) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Worker {{ $labels.worker }} cannot write to the origin."
          description: "It gets no jobs while another node can publish. Run reelmesh nodes ls to see the reason, and check the origin's mount or credentials on its machine."
      - alert: ReelmeshPublishingStalled
        expr: |-
          reelmesh_publish_waiting_units > 0 unless rate(reelmesh_published_bytes_total[15m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has finished renders but is not publishing them."
          description: "Check this node's log and its write access to the origin. New videos stay incomplete until publishing resumes."
      - alert: ReelmeshJobsWaiting
        expr: |-
          max by (job) (reelmesh_jobs{state="waiting"}) > 0 and max by (job) (reelmesh_jobs{state="running"}) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} jobs are queued, but no node is running any."
          description: "Run reelmesh jobs ls to see why they have not started."
      - alert: ReelmeshJobsFail
        expr: |-
          delta(max by (job) (reelmesh_jobs{state="failed"})[1h:15s]) > 5
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: "More than five jobs failed in the last hour."
          description: "Run reelmesh jobs ls to see the errors, and reelmesh jobs log to read a job's log. A damaged file fails on every node; errors on just one node point to a problem with that node."
      - alert: ReelmeshOriginalDamaged
        expr: |-
          reelmesh_originals_damaged > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} originals are damaged on {{ $labels.instance }}."
          description: "A damaged original is repaired automatically from another node's copy. If there is no other copy, upload the file again. Also check the disk."
      - alert: ReelmeshOriginalsUnderReplicated
        expr: |-
          max by (job) (reelmesh_originals_under_replicated) > 0
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} originals have fewer copies than configured."
          description: "Run reelmesh ls --original unsafe to list them. Start the offline nodes, and check that every node has free disk space. If a node is permanently lost, remove it and add a replacement."
      - alert: ReelmeshOriginalsUnreachable
        expr: |-
          min by (job) (reelmesh_originals_unreachable) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} originals are only on nodes that are offline."
          description: "Run reelmesh ls --original unreachable to list them, and start their nodes. If a node is permanently lost, run reelmesh nodes rm NAME --lost."
      - alert: ReelmeshOriginalsLost
        expr: |-
          max by (job) (reelmesh_originals_lost) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "No node has an intact copy of {{ $value }} originals."
          description: "Run reelmesh ls --original lost to list them. Upload the files again to repair the videos."
      - alert: ReelmeshDisconnected
        expr: |-
          reelmesh_disconnected == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach a majority of the voters."
          description: "Check the network link to the other sites. They may still be working, so do not run reelmesh cluster recover."
      - alert: ReelmeshUploadsNotSynced
        expr: |-
          reelmesh_uploads_waiting_to_sync > 0 and reelmesh_disconnected == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is connected, but {{ $value }} uploads are still waiting to sync."
          description: "Check this node's log, and keep its data folder: these uploads are not in the catalogue yet."
      - alert: ReelmeshUploadsHeld
        expr: |-
          max by (job) (reelmesh_uploads_held) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} uploads from a disconnected site are held in the trash."
          description: "Run reelmesh trash ls to see why. A manager of the project must restore or delete them."
      - alert: ReelmeshSiteLinkStalled
        expr: |-
          sum by (job, instance) (reelmesh_site_link_backlog_bytes{direction="in"}) > 0 and sum by (job, instance) (reelmesh_site_link_bytes_per_second{direction="in"}) == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has data to fetch from other sites, but is receiving none."
          description: "Run reelmesh sites ls, and check the site's link, its bandwidth schedule and the node's free disk space."
      - alert: ReelmeshBackupOld
        expr: |-
          max by (job) (max_over_time(reelmesh_backup_timestamp_seconds[7d])) < time() - 129600
        for: 12h
        labels:
          severity: warning
        annotations:
          summary: "The catalogue has not been backed up for two days."
          description: "Run reelmesh backup on any node, and check your scheduled backup job."
      - alert: ReelmeshHttpErrors
        expr: |-
          sum by (job, instance) (rate(http_server_request_duration_seconds_count{job=~"reelmesh.*", route!="/readyz", status_class="5xx"}[10m])) / sum by (job, instance) (rate(http_server_request_duration_seconds_count{job=~"reelmesh.*", route!="/readyz"}[10m])) > 0.02
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is returning server errors for {{ $value | humanizePercentage }} of requests."
          description: "Open /readyz on this node, which reports the most common causes, and check the node's log."
      - alert: ReelmeshCertificateExpires
        expr: |-
          reelmesh_certificate_not_after_timestamp_seconds - time() < 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The TLS certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          description: "Check that automatic renewal is working. The node loads new files within a minute."
