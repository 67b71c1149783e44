#!/usr/bin/env bash
# Enters the worker sandbox with the answers of other kernels, which strace injects.
#
# @setup strace
# @seconds 5
# @covers node/render/src/sandbox
set -euo pipefail

# Prints the sandbox status or the error. Usage: enter ENFORCEMENT [STRACE_OPTION...]
enter() (
  limits='{"address_space_bytes":8589934592,"file_bytes":1048576,"open_files":256,"nice":0}'
  # strace replaces this subshell, and is the worker's parent.
  export REELMESH_WORKER_POLICY='{"purpose":"check","enforcement":"'$1'","parent":'$BASHPID',
    "read":["/usr"],"devices":[],"cuda":false,"limits":'$limits'}'
  exec strace --output /dev/null "${@:2}" "$REELMESH" __worker 2>&1
)

# Usage: check NAME ENFORCEMENT INJECTION EXPECTED
check() {
  local output
  output=$(enter "$2" --inject="landlock_$3") || true
  echo "$1: $output"
  [[ $output == *"$4"* ]] || { echo "FAILED: expected $4"; exit 1; }
}

strace --output /dev/null true || { echo "SKIPPED: strace doesn't work on this machine"; exit 3; }
status=$(enter best-effort) || { echo "FAILED: $status"; exit 1; }
[ "$status" = '{"missing":[]}' ] || { echo "SKIPPED: needs a kernel with the full sandbox: $status"; exit 3; }

# The first call of landlock_create_ruleset asks for the ABI, and the second creates the ruleset.
check "Debian 12" required create_ruleset:retval=2:when=1 '["truncate rules","TCP rules","device rules","signal rules"]'
check "Ubuntu 24.04" required create_ruleset:retval=4:when=1 '["device rules","signal rules"]'
check "RHEL 9.6" required create_ruleset:retval=5:when=1 '["signal rules"]'
check "RHEL 9.7" required create_ruleset:error=EINVAL:when=2 '["signal rules"]'

for injection in create_ruleset:error={ENOSYS,EOPNOTSUPP,EINVAL:when=2+2} {add_rule,restrict_self}:error=EPERM; do
  check "$injection" required "$injection" "cannot enter the worker sandbox: landlock"
  check "$injection, best-effort" best-effort "$injection" '["file rules",'
done
