/**
 * Fake systemctl for test machines without systemd. It follows the shipped unit's users, directories, variables and
 * executable, but not its sandboxing. If there are several machines, each $MACHINE has its own service.
 */
export const SYSTEMCTL = `#!/bin/bash
set -e
unit=/etc/systemd/system/kvorum.service
run=/run/$MACHINE
said() { sed -n "s/^$1=-\\?//p" "$unit"; }
runs() { kill -0 "$(cat "$run/service")"; } 2> /dev/null
start() {
  if runs; then return; fi
  install -d -o "$(said User)" -g "$(said Group)" -m "$(said StateDirectoryMode)" "/var/lib/$(said StateDirectory)"
  cd "$(said WorkingDirectory)"
  umask "$(said UMask)"
  mapfile -t variables < <(said Environment; cat "$(said EnvironmentFile)" 2> /dev/null)
  setsid setpriv --reuid="$(said User)" --regid="$(said Group)" --clear-groups --no-new-privs --bounding-set=-all \\
    env "\${variables[@]}" $(said ExecStart) >> "$run/kvorum.log" 2>&1 < /dev/null &
  echo $! > "$run/service"
}
stop() {
  if runs; then kill "$(cat "$run/service")"; fi
  while runs; do sleep 0.1; done
}
case " $* " in
*' start '* | *' enable --now '*) start ;;
*' stop '* | *' disable --now '*) stop ;;
*' restart '*) stop; start ;;
esac`
