/**
 * Three simulated machines, n1 to n3, inside the test's sandbox. Each has its own /etc/kvorum, /var/lib and /var/tmp,
 * and the `kvorum` service set up as docs/operations/deployment.md describes. They share a /var/backups that only they
 * can see. The fake ssh does only what the pages need, and passes on no environment variables.
 */
import { SYSTEMCTL } from './systemctl.ts'

/** Only the fake ssh knows these names. */
const MACHINES = ['n1', 'n2', 'n3']

const SSH = `#!/bin/sh
machine=$1; shift
exec nsenter --mount=/proc/$(cat /run/$machine/pid)/ns/mnt \\
  env -i PATH=$PATH HOME=/root MACHINE=$machine sh -c "cd /; $*"`

/** If the sandbox has only one user, that user stands in for any other. */
const SETPRIV = `#!/bin/bash
while [[ $1 = --* ]]; do shift; done
exec "$@"`

const USER = `touch /run/owned
if chown 960 /run/owned 2> /dev/null; then id=960; else id=0; fi
echo "kvorum:x:$id:$id::/:/bin/sh" >> /etc/passwd
echo "kvorum:x:$id:" >> /etc/group
if [ $id = 0 ]; then
${fakeExecutable('setpriv', SETPRIV)}
fi`

/** Returns a script that creates the machines and starts the service on each, with these variables. */
export function serviceMachines(variables: Readonly<Record<string, string>> = {}): string {
  const environment = Object.entries({ KVORUM_ELECTION_TIMEOUT_MS: '1500', ...variables })
  const members = MACHINES.map((name, i) => `${name} = "10.0.0.${i + 1}:9090"`).join('\n')
  const machines = MACHINES.map((name, i) => {
    return `mkdir -p /run/${name}/lib /run/${name}/tmp /run/${name}/etc
chmod 1777 /run/${name}/tmp
cp /run/password /run/cluster-secret /run/${name}/etc
cat > /run/${name}/etc/environment <<'END'
${environment.map(([variable, value]) => `${variable}=${value}`).join('\n')}
END
cat > /run/${name}/etc/kvorum.toml <<'END'
node_id = "${name}"
host = "10.0.0.${i + 1}"

[cluster]
${members}
END
chown root:kvorum /run/${name}/etc/*
chmod 640 /run/${name}/etc/*
unshare --mount sh -c 'mount --bind /run/${name}/lib /var/lib
  mount --bind /run/${name}/tmp /var/tmp
  mount --bind /run/${name}/etc /etc/kvorum
  mount --bind /run/backups /var/backups
  echo $$ > /run/${name}/pid
  exec sleep infinity' > /run/${name}/log 2>&1 &
until [ -s /run/${name}/pid ]; do sleep 0.1; done`
  })
  return `mkdir -p /run/programs /run/backups /etc/kvorum
${USER}
${fakeExecutable('ssh', SSH)}
${fakeExecutable('systemctl', SYSTEMCTL)}
cp deploy/systemd/kvorum.service /etc/systemd/system/
cp deploy/systemd/kvorum-* /run/programs/
export PATH=/run/programs:$PATH
openssl rand -hex 32 > /run/password
openssl rand -hex 32 > /run/cluster-secret
export KVORUM_PASSWORD_FILE=/run/password
${machines.join('\n')}
for machine in ${MACHINES.join(' ')}; do ssh $machine systemctl enable --now kvorum; done
until kvorum -u redis://10.0.0.1 set greeting hello; do sleep 0.1; done > /run/first.log 2>&1`
}

/** Returns a script that kills the process and wipes the disk of these machines. */
export function destroyed(...machines: readonly string[]): string {
  return machines
    .map(
      (name) => `kill -9 $(cat /run/${name}/service)
while kill -0 $(cat /run/${name}/service); do sleep 0.1; done 2> /dev/null
rm -r /run/${name}/lib/kvorum`,
    )
    .join('\n')
}

/** Shell scripts that stage incidents for a reader with backups at `destination`. */
export interface BackupScripts {
  /** Saves the time of the newest backup in /run/moment. A restore can reach it before any log is archived. */
  readonly saveTimestamp: string
  /** Saves the first digits of the oldest cluster's id in /run/former, once another cluster has backups. */
  readonly former: string
  /** Removes the former cluster's backups, as their chapter describes. */
  readonly formerRemoved: string
  /** Starts the service on each machine, forming an empty cluster that takes a backup immediately. */
  readonly setUpAgain: string
}

export function backupsIn(destination: string): BackupScripts {
  const admin = 'ssh n1 kvorum-admin -u redis://10.0.0.1 backup'
  const words = `${destination} --key-file /etc/kvorum/backup-key`
  const clusters = `${admin} list ${words} --json | jq -r '.backups[].head.clusterId[0:8]' | uniq`
  const former = `until [ $(${clusters} | wc -l) -gt 1 ]; do sleep 0.1; done
${clusters} | head -1 > /run/former`
  return {
    saveTimestamp: `${admin} list ${words} --json > /run/list.json
date -u -d @$(jq '.backups[-1].head.timeMs / 1000 + 0.0005' /run/list.json) +%FT%T.%3NZ > /run/moment`,
    former,
    formerRemoved: `${former}
${admin} remove ${words} --cluster $(cat /run/former) --yes > /run/removed.log`,
    setUpAgain: `for machine in ${MACHINES.join(' ')}; do ssh $machine systemctl enable --now kvorum; done
until [ $(${clusters} | wc -l) -gt 1 ]; do sleep 0.1; done`,
  }
}

/** Installs a script that shadows others of its name once /run/programs is in the path. */
export function fakeExecutable(name: string, text: string): string {
  return `cat > /run/programs/${name} <<'END-OF-PROGRAM'
${text}
END-OF-PROGRAM
chmod +x /run/programs/${name}`
}
