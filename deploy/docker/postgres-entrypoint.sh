#!/bin/sh
# The entry point of the image kvorum:postgres. Root only gives an empty data volume to user 1000, who runs everything
# else. A directory with files keeps its owner, because they may be PostgreSQL's.
set -eu
if [ "$(id -u)" != 0 ]; then exec node /app/bin/kvorum.js "$@"; fi

for directory in ${PGDATA:+"$PGDATA"} /var/lib/postgresql/data /var/lib/postgresql/[0-9]* \
  /var/lib/postgresql/[0-9]*/docker /bitnami/postgresql/data; do
  while [ ! -e "$directory" ]; do directory=$(dirname "$directory"); done
  # If this fails, the node still starts wherever it can write, and otherwise names the directory.
  if names=$(ls -A -I lost+found "$directory") && [ -z "$names" ]; then chown -h 1000:1000 "$directory" || true; fi
done
unprivileged='setpriv --reuid 1000 --regid 1000 --clear-groups'
if ! $unprivileged true; then
  echo 'error: Cannot become user 1000. Add the capabilities SETUID and SETGID, or set user: 1000:1000' >&2
  exit 1
fi
export HOME=/home/node
exec $unprivileged node /app/bin/kvorum.js "$@"
