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
          summary: "Node {{ $labels.instance }} is not responding."
          description: "Other nodes take over its jobs. Start Reelmesh on its machine. If it is already running, check its log and network connection."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshNodeDown"
      - alert: ReelmeshNoLeader
        expr: |-
          sum by (job) (reelmesh_raft_is_leader) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster does not have exactly one leader, so changes might not be saved and jobs cannot start."
          description: "Start the offline voters, and check the clocks of all voters and the network between them. No data is lost, and finished videos still play."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshNoLeader"
      - alert: ReelmeshMajorityAtRisk
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshMajorityAtRisk"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster will lose its majority if one more voter goes offline."
          description: "If another voter fails, changes cannot be saved. Bring the offline voters back online."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshMajorityAtRisk"
      - alert: ReelmeshNotReady
        expr: |-
          reelmesh_alert{name="ReelmeshNotReady"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} is running but not ready to serve requests."
          description: "Open /readyz on this node to see why."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshNotReady"
      - alert: ReelmeshClockWrong
        expr: |-
          reelmesh_alert{name="ReelmeshClockWrong"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clock of node {{ $labels.instance }} is not synchronised."
          description: "Synchronise the clocks of all machines, preferably with NTP. The cluster uses the time on which most voters agree."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshClockWrong"
      - alert: ReelmeshReplicationLag
        expr: |-
          reelmesh_alert{name="ReelmeshReplicationLag"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The catalogue on {{ $labels.instance }} is {{ $value }} log entries behind."
          description: "It should catch up on its own. If it does not, check its disk and network connection."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshReplicationLag"
      - alert: ReelmeshUpgradeUnfinished
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshUpgradeUnfinished"}) > 0
        for: 2d
        labels:
          severity: warning
        annotations:
          summary: "A cluster upgrade has been in progress for more than two days."
          description: "Upgrade all nodes to the same version, and start any that are offline. Run reelmesh nodes ls to see what the cluster is waiting for."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshUpgradeUnfinished"
      - alert: ReelmeshDiskNearlyFull
        expr: |-
          reelmesh_alert{name="ReelmeshDiskNearlyFull"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} has only {{ $value | humanize }}B of disk space left."
          description: "Add disk space or a node, archive originals with reelmesh originals archive, or permanently delete videos you no longer need. Run reelmesh storage to see what uses the space."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshDiskNearlyFull"
      - alert: ReelmeshDiskFullSoon
        expr: |-
          reelmesh_alert{name="ReelmeshDiskFullSoon"} > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The disk on {{ $labels.instance }} is predicted to fill up within a day."
          description: "Add disk space or a node, archive originals with reelmesh originals archive, or permanently delete videos you no longer need. Run reelmesh storage to see what uses the space."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshDiskFullSoon"
      - alert: ReelmeshOriginDown
        expr: |-
          reelmesh_alert{name="ReelmeshOriginDown"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} cannot read or write the origin."
          description: "If the origin is full, add space or run reelmesh origin move. Otherwise, run reelmesh doctor on this node's machine to find the cause. Finished renders are kept on the nodes and published when the origin is available again. If the origin is on a node that is down, videos play from their second copies; if that node is lost, run reelmesh origin move OTHER_NODE --lost."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshOriginDown"
      - alert: ReelmeshWorkerCannotPublish
        expr: |-
          max by (job, worker) (reelmesh_worker_publish_problem) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Worker {{ $labels.worker }} cannot write to the origin."
          description: "It gets no jobs while another node can publish. Run reelmesh nodes ls to see the reason, and check the origin's mount or credentials on its machine."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshWorkerCannotPublish"
      - alert: ReelmeshPublishingStalled
        expr: |-
          reelmesh_alert{name="ReelmeshPublishingStalled"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} has finished renders but is not publishing them."
          description: "Check this node's log and its write access to the origin. New videos stay incomplete until publishing resumes."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshPublishingStalled"
      - alert: ReelmeshPublishingFails
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshPublishingFails"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.subject }} cannot publish some of its finished renders."
          description: "The node keeps them and tries again. If the origin is full, add space, or move it to a larger disk or a bucket with reelmesh origin move. Run reelmesh jobs ls to see which renders are waiting."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshPublishingFails"
      - alert: ReelmeshSecondCopiesMissing
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshSecondCopiesMissing"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.subject }} has yet to fetch {{ $value | humanize }}B of second copies of rendered files."
          description: "Until it has, these files are only on the origin's node. Run reelmesh storage to follow its progress, and check its free space and its link to the origin."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshSecondCopiesMissing"
      - alert: ReelmeshNoEncoder
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshNoEncoder"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.subject }} has no working encoder, so it cannot render."
          description: "Run reelmesh doctor on its machine to see what to install, and then restart the node. If it is not meant to render, set slots = 0 for it in cluster.toml."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshNoEncoder"
      - alert: ReelmeshJobsBlocked
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshJobsBlocked"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Queued jobs that no node can run: {{ $value }}."
          description: "The jobs start automatically when a node can run them. Start the offline nodes, end a drain, or install what the nodes lack. Run reelmesh jobs ls to see what each job needs."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshJobsBlocked"
      - alert: ReelmeshJobsWaiting
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshJobsWaiting"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Jobs are queued, but no node is running any."
          description: "Run reelmesh jobs ls to see why they have not started."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshJobsWaiting"
      - alert: ReelmeshJobsFail
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshJobsFail"}) > 0
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: "More than five jobs failed in the last hour."
          description: "Run reelmesh jobs ls to see the errors, and reelmesh jobs log to read a job's log. A damaged file fails on every node; errors on just one node point to a problem with that node."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshJobsFail"
      - alert: ReelmeshOriginalDamaged
        expr: |-
          reelmesh_alert{name="ReelmeshOriginalDamaged"} > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "Damaged originals on node {{ $labels.instance }}: {{ $value }}."
          description: "A damaged original is repaired automatically from another node's copy. If there is no other copy, upload the file again. Also check the disk."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshOriginalDamaged"
      - alert: ReelmeshOriginalsUnderReplicated
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshOriginalsUnderReplicated"}) > 0
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: "Originals without all required copies: {{ $value }}."
          description: "Run reelmesh ls --original unsafe to list them. Start the offline nodes, and check that every archive is available and every node has free disk space. Archived originals need as many archives as copies, unless cluster.archive_copies is set. If a node is permanently lost, remove it and add a replacement."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshOriginalsUnderReplicated"
      - alert: ReelmeshOriginalsUnreachable
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshOriginalsUnreachable"}) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "Originals that are only on nodes that are offline: {{ $value }}."
          description: "Run reelmesh ls --original unreachable to list them, and start their nodes. If a node is permanently lost, run reelmesh nodes rm NAME --lost."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshOriginalsUnreachable"
      - alert: ReelmeshOriginalsLost
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshOriginalsLost"}) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "Originals without an intact copy: {{ $value }}."
          description: "Run reelmesh ls --original lost to list them. After a restore, reelmesh originals import finds those that are in an archive. Otherwise upload the files again."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshOriginalsLost"
      - alert: ReelmeshDisconnected
        expr: |-
          reelmesh_alert{name="ReelmeshDisconnected"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} cannot reach a majority of the voters."
          description: "Check the network link to the other sites. They may still be working, so do not run reelmesh cluster recover."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshDisconnected"
      - alert: ReelmeshUploadsNotSynced
        expr: |-
          reelmesh_alert{name="ReelmeshUploadsNotSynced"} > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} is connected, but still has uploads waiting to sync: {{ $value }}."
          description: "Check this node's log, and keep its data folder: these uploads are not in the catalogue yet."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshUploadsNotSynced"
      - alert: ReelmeshDeletionsHeld
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshDeletionsHeld"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Deletions are on hold."
          description: "Nothing expires, and deleting frees no space. Run reelmesh deletions to see what would be deleted, then reelmesh deletions resume."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshDeletionsHeld"
      - alert: ReelmeshOriginalsFound
        expr: |-
          reelmesh_alert{name="ReelmeshOriginalsFound"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Files on node {{ $labels.instance }} that are not in the catalogue and were set aside: {{ $value }}."
          description: "They may be the only copies. On that machine, run reelmesh found to list them, then reelmesh found import or reelmesh found purge."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshOriginalsFound"
      - alert: ReelmeshUploadsHeld
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshUploadsHeld"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Uploads from a disconnected site that are held in the trash: {{ $value }}."
          description: "Run reelmesh trash ls to see why. A manager of the project must restore or delete them."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshUploadsHeld"
      - alert: ReelmeshProjectsUnmanaged
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshProjectsUnmanaged"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Restricted projects without an enabled manager: {{ $value }}."
          description: "As root on a node, without signing in, compare reelmesh projects ls with reelmesh users ls to find them, and run reelmesh projects member PROJECT USER manager."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshProjectsUnmanaged"
      - alert: ReelmeshSiteLinkStalled
        expr: |-
          reelmesh_alert{name="ReelmeshSiteLinkStalled"} > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} has data to fetch from other sites, but is receiving none."
          description: "Run reelmesh sites ls, and check the site's link, its bandwidth schedule and the node's free disk space."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshSiteLinkStalled"
      - alert: ReelmeshBackupFailed
        expr: |-
          reelmesh_alert{name="ReelmeshBackupFailed"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A scheduled backup of the catalogue failed on {{ $labels.instance }}."
          description: "Check that the backup folder and the archives are mounted. Run reelmesh doctor on the node to see the cause."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshBackupFailed"
      - alert: ReelmeshBackupOld
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshBackupOld"}) > 0
        for: 12h
        labels:
          severity: warning
        annotations:
          summary: "The catalogue has not been backed up for two days."
          description: "Run reelmesh backup on any node, and check your scheduled backup job."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshBackupOld"
      - alert: ReelmeshBackupOnDataDisk
        expr: |-
          reelmesh_alert{name="ReelmeshBackupOnDataDisk"} > 0
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "All backups of the catalogue are in the data folder of {{ $labels.instance }}, and would be lost with it."
          description: "Set backup.folder to a folder on another disk, or add an archive to backup.archives, and restart the node. If a job of your own runs reelmesh backup, set backup.every to 0s."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshBackupOnDataDisk"
      - alert: ReelmeshHttpErrors
        expr: |-
          reelmesh_alert{name="ReelmeshHttpErrors"} > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} is returning server errors for {{ $value }}% of requests."
          description: "Open /readyz on this node, which reports the most common causes, and check the node's log."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshHttpErrors"
      - alert: ReelmeshCertificateExpires
        expr: |-
          reelmesh_alert{name="ReelmeshCertificateExpires"} > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The TLS certificate on {{ $labels.instance }} expires within a week, or has expired."
          description: "Check that automatic renewal is working. The node loads new files within a minute."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshCertificateExpires"
      - alert: ReelmeshDiskLow
        expr: |-
          reelmesh_alert{name="ReelmeshDiskLow"} > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} is low on disk space, with {{ $value | humanize }}B left."
          description: "Add disk space or a node, archive originals with reelmesh originals archive, or permanently delete videos you no longer need. Run reelmesh storage to see what uses the space."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshDiskLow"
      - alert: ReelmeshDiskFull
        expr: |-
          reelmesh_alert{name="ReelmeshDiskFull"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} is at most {{ $value | humanize }}B from its disk reserve or its capacity, and refuses uploads and copies that are larger."
          description: "Add disk space or a node, archive originals with reelmesh originals archive, or permanently delete videos you no longer need. Run reelmesh storage to see what uses the space."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshDiskFull"
      - alert: ReelmeshWorkerDiskFull
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshWorkerDiskFull"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Worker {{ $labels.subject }} has only {{ $value | humanize }}B of disk space left, so it may get no jobs."
          description: "Free up space on the disk with its data or scratch folder, or replace the worker."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshWorkerDiskFull"
      - alert: ReelmeshWaitingForSpace
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshWaitingForSpace"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }}B of {{ $labels.subject }} are waiting for disk space."
          description: "They continue automatically when there is room. Add disk space or a node, archive originals with reelmesh originals archive, or permanently delete videos you no longer need. Run reelmesh storage to see what uses the space."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshWaitingForSpace"
      - alert: ReelmeshArchiveUnavailable
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveUnavailable"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "No online node can use the archive {{ $labels.subject }}."
          description: "Run reelmesh doctor on a node to check the archive's mount or credentials. If it is a tape, load it. Its work continues automatically. If it is permanently gone, run reelmesh archives rm."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveUnavailable"
      - alert: ReelmeshArchiveFailing
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveFailing"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Work on the archive {{ $labels.subject }} is failing, and will be retried."
          description: "Check the log of that node, and the archive's free space and permissions. The nodes keep their copies until the archive's are verified."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveFailing"
      - alert: ReelmeshArchiveDamaged
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveDamaged"}) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "Originals whose copy in the archive {{ $labels.subject }} is damaged or missing: {{ $value }}."
          description: "Check the storage. Run reelmesh originals verify --archive NAME --dry-run to list them. Then restore them from a cold archive, upload them again, or put the files back and verify them. In a bucket with versions, a delete marker may hide them."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveDamaged"
      - alert: ReelmeshArchiveRewritten
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveRewritten"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Originals in the archive {{ $labels.subject }} whose ETag has changed since they were verified: {{ $value }}."
          description: "They were overwritten or re-encrypted, and don't count as copies. Run reelmesh originals verify --archive NAME, which downloads the archive's files."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveRewritten"
      - alert: ReelmeshArchiveChecksOverdue
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveChecksOverdue"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Originals in the archive {{ $labels.subject }} whose scheduled check is overdue: {{ $value }}."
          description: "Run reelmesh archives to see whether the archive has a problem. After an upgrade or an import, the checks need time to catch up. If they never do, raise the archive's check_every."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveChecksOverdue"
      - alert: ReelmeshArchiveNotConfigured
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveNotConfigured"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "No node has the archive {{ $labels.subject }} in its configuration, so its copies don't count."
          description: "Add its section to cluster.toml and restart the node, or run reelmesh archives rm if it is permanently gone."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveNotConfigured"
      - alert: ReelmeshRestoreNeeded
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshRestoreNeeded"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Jobs that need a restore above the daily limit of the archive {{ $labels.subject }}: {{ $value }}."
          description: "Run reelmesh jobs ls to list them, and reelmesh originals restore to start the restore, or raise the archive's auto_restore."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshRestoreNeeded"
      - alert: ReelmeshOriginalsArchiveUnreachable
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshOriginalsArchiveUnreachable"}) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "Originals that can't be read until the archive {{ $labels.subject }} is available again: {{ $value }}."
          description: "Run reelmesh archives to see why. Mount the archive or fix its credentials, and check that a node that uses it is running. Their videos still play."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshOriginalsArchiveUnreachable"
      - alert: ReelmeshArchiveNotWritable
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveNotWritable"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A node cannot write to the archive {{ $labels.subject }}, or verify its files."
          description: "A cluster that was restored from a backup can only read an archive until it takes it over. In other cases, run reelmesh doctor on the node."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveNotWritable"
      - alert: ReelmeshStorageShared
        expr: |-
          reelmesh_alert{name="ReelmeshStorageShared"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} has a folder that is also used for something else."
          description: "Reelmesh has stopped the changes that could harm its files, and counts no file twice. Give each node and each role a folder of its own: stop the node, copy the files, correct the link, the mount or cluster.toml, and start it again."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshStorageShared"
      - alert: ReelmeshDataFolderUnusable
        expr: |-
          reelmesh_alert{name="ReelmeshDataFolderUnusable"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} cannot use its data folder."
          description: "Run reelmesh doctor on that machine to list all affected paths. The node needs no restart after the repair."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshDataFolderUnusable"
      - alert: ReelmeshTaskFailing
        expr: |-
          reelmesh_alert{name="ReelmeshTaskFailing"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A background task keeps failing on node {{ $labels.instance }}."
          description: "The node keeps trying. Run reelmesh doctor on that machine, and read its log."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshTaskFailing"
      - alert: ReelmeshArchiveReverted
        expr: |-
          max by (job, subject) (reelmesh_alert{name="ReelmeshArchiveReverted"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The archive {{ $labels.subject }} has gone back to an earlier state, and may have lost files."
          description: "Its files are being checked, newest first. Keep the camera cards and the storage's newer snapshots until this alert ends, and then look for ReelmeshArchiveDamaged."
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#ReelmeshArchiveReverted"
