#!/usr/bin/env bash
# Submits a Slurm job for each worker that a Reelmesh pool can use. Workers exit by themselves when idle.
#
#   reelmesh-slurm.sh POOL TOKEN_FILE [SBATCH_OPTION...] [-- WORK_OPTION...]
#
# TOKEN_FILE holds the pool token. It and `reelmesh` must have the same paths on the compute nodes.
# Run one copy of this script for each pool. Environment variables:
#
#   REELMESH_URL, REELMESH_TOKEN   the cluster, and an API token if it requires one
#   MAX_WORKERS                    limit on pending and running jobs (default: 100)
#   EXIT_WHEN_IDLE                 how long a worker waits for a job (default: 2m)
#   POLL_SECONDS                   time between polls (default: 10)
set -uo pipefail

log() { printf '%(%F %T)T %s\n' -1 "$*" >&2; }
die() { echo "reelmesh-slurm.sh: $*" >&2 && exit 2; }

[ $# -ge 2 ] || { sed -n '2,12s/^# \?//p' "$0" >&2 && exit 2; }
pool=$1
[ -r "$2" ] || die "can't read the token file $2"
token_file=$(realpath --no-symlinks "$2")
shift 2
sbatch_options=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  sbatch_options+=("$1")
  shift
done
[ $# -eq 0 ] || shift

reelmesh=$(command -v reelmesh) || die "reelmesh is not on the PATH"
max_workers=${MAX_WORKERS:-100}
poll_seconds=${POLL_SECONDS:-10}
[[ $max_workers =~ ^[1-9][0-9]*$ && $poll_seconds =~ ^[1-9][0-9]*$ ]] ||
  die "MAX_WORKERS and POLL_SECONDS must be positive whole numbers"
job_name=reelmesh-$pool
# With exec, Slurm's SIGTERM reaches the worker, which then hands back its jobs.
printf -v job_script '%q ' exec "$reelmesh" work --join-file "$token_file" --exit-when-idle "${EXIT_WHEN_IDLE:-2m}" "$@"

readonly MAX_BACKOFF_SECONDS=600
backoff_seconds=0
submit_after=0
known_failures=

back_off() {
  backoff_seconds=$((backoff_seconds == 0 ? 2 * poll_seconds : 2 * backoff_seconds))
  backoff_seconds=$((backoff_seconds < MAX_BACKOFF_SECONDS ? backoff_seconds : MAX_BACKOFF_SECONDS))
  submit_after=$((SECONDS + backoff_seconds))
  log "$1; submitting no workers for $backoff_seconds s"
}

# A preempted job isn't requeued, because the next poll replaces it if it is still needed.
# sbatch copies the environment into the job, so the tokens are removed from it.
submit() {
  printf '#!/usr/bin/env bash\n%s\n' "$job_script" |
    env -u REELMESH_TOKEN -u REELMESH_JOIN_TOKEN timeout 60 \
      sbatch --parsable --no-requeue "${sbatch_options[@]}" --job-name "$job_name"
}

poll() {
  local wanted jobs id state elapsed count
  local pending=() running=0 is_healthy=false failures='' new_failure=''
  if ! wanted=$(timeout 60 "$reelmesh" pools demand "$pool") || [[ ! $wanted =~ ^[0-9]+$ ]]; then
    log "can't get the demand of pool $pool; trying again"
    return
  fi
  wanted=$((wanted < max_workers ? wanted : max_workers))
  # Slurm also lists finished jobs for a few minutes. The newest job comes first.
  if ! jobs=$(timeout 60 squeue --me --name "$job_name" --states all --noheader --sort -i --format '%i %T %M'); then
    log "can't list the Slurm jobs; trying again"
    return
  fi
  while read -r id state elapsed; do
    case $state in
      PENDING) pending+=("$id") ;;
      CONFIGURING | RUNNING)
        running=$((running + 1))
        [[ $elapsed == 0:* ]] || is_healthy=true
        ;;
      FAILED | OUT_OF_MEMORY)
        failures+=" $id "
        [[ $known_failures == *" $id "* ]] || new_failure=$id
        ;;
    esac
  done <<<"$jobs"
  known_failures=$failures

  # If a worker has been running for a minute, the token and the cluster are fine. One bad machine must not stop the pool.
  if $is_healthy || ((wanted == 0)); then
    backoff_seconds=0 submit_after=0
  elif [ -n "$new_failure" ]; then
    back_off "job $new_failure failed (see its output file)"
  fi

  count=$((wanted - running - ${#pending[@]}))
  if ((count < 0 && ${#pending[@]} > 0)); then
    pending=("${pending[@]:0:-count}")
    log "cancelling pending jobs: ${pending[*]}"
    timeout 60 scancel --state PENDING "${pending[@]}"
  fi
  ((SECONDS >= submit_after)) || return
  for (( ; count > 0; count--)); do
    id=$(submit) || { back_off "sbatch failed" && return; }
    log "submitted job $id (workers wanted: $wanted)"
  done
}

while true; do
  poll
  sleep "$poll_seconds"
done
