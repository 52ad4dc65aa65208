/**
 * Installs the programs that some tests use. Debian packages: redis-tools and redis-server (real clients, and a
 * reference for replies), postgresql-15 (likewise),
 * iproute2 (network namespaces), chromium (EventSource), prometheus, haproxy and systemd (to
 * test deploy/), and the tools that the docs use: curl, jq, nc, openssl. From conda-forge, into this checkout:
 * redis-server of the version that Kvorum reports, newer versions and Valkey as sources of imports, DuckDB, which reads
 * the files of FLUSH TABLE, an S3 server for backups, and PostgreSQL 17 and 18. From npm, into .tmp/: the packages
 * listed in src/testing/programs/, runners/ and runtimes/. If something cannot be installed, the script reports that,
 * and the affected tests are skipped with a reason.
 *
 * `install-test-packages.mjs gate` leaves out what only extended tests use.
 * `kubernetes` instead installs the Kubernetes servers (650 MB) for npm run tool -- deploy.
 * `programs` installs Celery, RQ, Sidekiq, Symfony Messenger, redis_exporter, psycopg, JDBC with Java, and the ORMs
 * (2 GB) for npm run tool -- programs, and `apps` the applications of src/testing/programs/apps/.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT, run, say } from './prepare.mjs'

const POSTGRES = { package: 'postgresql-15', file: '/usr/lib/postgresql/15/bin/initdb' }
const WANTED = [
  { package: 'redis-tools', file: '/usr/bin/redis-cli' },
  { package: 'redis-server', file: '/usr/bin/redis-server' },
  POSTGRES,
  { package: 'iproute2', file: '/usr/sbin/ip', alternative: '/sbin/ip' },
  { package: 'chromium', file: '/usr/bin/chromium' },
  { package: 'prometheus', file: '/usr/bin/prometheus' },
  { package: 'haproxy', file: '/usr/sbin/haproxy' },
  { package: 'systemd', file: '/usr/bin/systemd-analyze' },
  { package: 'curl', file: '/usr/bin/curl' },
  { package: 'jq', file: '/usr/bin/jq' },
  { package: 'sqlite3', file: '/usr/bin/sqlite3' },
  { package: 'netcat-openbsd', file: '/usr/bin/nc', alternative: '/bin/nc' },
  { package: 'openssl', file: '/usr/bin/openssl' },
]

/** Each gets its own directory, where tests look for it: src/testing/redis-server.ts, duckdb.ts, s3-server.ts. */
const FROM_CONDA = [
  { package: 'redis-server=7.4', folder: join(ROOT, '.tmp', 'redis-7.4'), program: 'redis-server' },
  { package: 'redis-server=8.8', folder: join(ROOT, '.tmp', 'redis-8.8'), program: 'redis-server' },
  { package: 'duckdb-cli=1.5.1', folder: join(ROOT, '.tmp', 'duckdb'), program: 'duckdb' },
  { package: 'minio-server=2025.01.20', folder: join(ROOT, '.tmp', 'minio'), program: 'minio' },
]
const [POSTGRES_17, POSTGRES_18] = [17, 18].map((version) => ({
  package: `postgresql=${version}`,
  folder: join(ROOT, '.tmp', `postgres-${version}`),
  program: 'pg_dump',
}))
/** Only extended tests use these. */
const EXTENDED_FROM_CONDA = [
  POSTGRES_17,
  POSTGRES_18,
  { package: 'redis-server=8.6', folder: join(ROOT, '.tmp', 'redis-8.6'), program: 'redis-server' },
  { package: 'valkey-server=9.1', folder: join(ROOT, '.tmp', 'valkey-9.1'), program: 'valkey-server' },
]

/** For src/testing/kubernetes/. */
const KUBERNETES = {
  package: 'kubernetes-server=1.34 kubernetes-client=1.34 etcd=3.4',
  folder: join(ROOT, '.tmp', 'kubernetes'),
  program: 'kube-apiserver',
}

/** For the programs of src/testing/programs/ that are not written in JavaScript. */
const PYTHON_QUEUES = {
  package: 'celery=5.6 redis-py rq=2.4',
  folder: join(ROOT, '.tmp', 'queues'),
  program: 'celery',
}
const PSYCOPG = { package: 'psycopg=3.3.3', folder: join(ROOT, '.tmp', 'psycopg'), program: 'python' }
const PYTHON_ORMS = {
  package: 'python=3.12 django=5.2.9 sqlalchemy=2.1.3 alembic=1.18.4 psycopg=3.3.3',
  folder: join(ROOT, '.tmp', 'python-orms'),
  program: 'alembic',
}
const NEWEST_DJANGO = {
  package: 'python=3.13 django=6.0.3 psycopg=3.2.3',
  folder: join(ROOT, '.tmp', 'python-django'),
  program: 'django-admin',
}
const DJANGO_CACHE = {
  package: 'python=3.13 django=6.0.3 redis-py=7.4',
  folder: join(ROOT, '.tmp', 'django-cache'),
  program: 'django-admin',
}
const PROGRAMS_FROM_DEBIAN = [
  { package: 'ruby-activesupport', file: '/usr/share/doc/ruby-activesupport' },
  { package: 'ruby-sidekiq', file: '/usr/bin/sidekiq' },
  { package: 'php-cli', file: '/usr/bin/php' },
  { package: 'php-redis', file: '/usr/share/doc/php-redis' },
  { package: 'php-symfony-event-dispatcher', file: '/usr/share/php/Symfony/Component/EventDispatcher' },
  { package: 'php-symfony-redis-messenger', file: '/usr/share/php/Symfony/Component/Messenger/Bridge/Redis' },
  { package: 'prometheus-redis-exporter', file: '/usr/bin/prometheus-redis-exporter' },
  { package: 'libpostgresql-jdbc-java=42.5.5-*', file: '/usr/share/java/postgresql.jar' },
  { package: 'default-jdk-headless', file: '/usr/bin/javac' },
  POSTGRES,
]

/** For src/testing/programs/apps/. */
const GITEA = { package: 'gitea=1.25.5', folder: join(ROOT, '.tmp', 'gitea'), program: 'gitea' }
const MLFLOW = {
  package:
    'python=3.12 mlflow-skinny=3.10 sqlalchemy=2.0 alembic psycopg2 numpy pandas flask flask-cors cryptography',
  folder: join(ROOT, '.tmp', 'mlflow'),
  program: 'mlflow',
}
const PGVECTOR = {
  package: 'postgresql=18 pgvector=0.8.1',
  folder: join(ROOT, '.tmp', 'pgvector'),
  program: 'initdb',
}
const NODE_22 = { package: 'nodejs=22', folder: join(ROOT, '.tmp', 'node-22'), program: 'node' }
const APPS_FROM_DEBIAN = [
  // Without this package, installing Redmine would create a database in the machine's own PostgreSQL.
  'dbconfig-no-thanks',
  ...[
    'redmine',
    'redmine-pgsql',
    'ruby-webrick',
    'git',
    'pgcli',
    'pg-activity',
    'prometheus-postgres-exporter',
  ],
  ...['pdns-server', 'pdns-backend-pgsql', 'bind9-dnsutils', 'default-jre-headless'],
  'redis-server',
  ...['php-cli', 'php-pgsql', 'php-laravel-framework', 'golang-go', 'golang-github-jackc-pgx-v4-dev'],
].map((name) => ({ package: name, file: `/usr/share/doc/${name}` }))

/** For each argument: the Debian packages, the conda-forge packages, and the directories that list npm packages. */
const SETS = {
  gate: { debian: WANTED, conda: FROM_CONDA, npm: ['programs'] },
  kubernetes: { debian: [], conda: [KUBERNETES], npm: [] },
  apps: {
    debian: [...APPS_FROM_DEBIAN, POSTGRES],
    conda: [GITEA, MLFLOW, NODE_22, PGVECTOR],
    npm: ['programs/apps', 'programs/services'],
  },
  programs: {
    debian: PROGRAMS_FROM_DEBIAN,
    conda: [PYTHON_QUEUES, PSYCOPG, PYTHON_ORMS, NEWEST_DJANGO, DJANGO_CACHE, POSTGRES_18, NODE_22],
    npm: ['programs', 'programs/orms', 'programs/replication'],
  },
}
const { debian, conda, npm } = SETS[process.argv[2]] ?? {
  debian: WANTED,
  conda: [...FROM_CONDA, ...EXTENDED_FROM_CONDA],
  npm: ['programs', 'runners', 'runtimes'],
}
const missing = debian.filter((row) => !existsSync(row.file) && !existsSync(row.alternative ?? row.file))
if (missing.length > 0) install(missing.map((row) => row.package))
for (const row of conda) if (!existsSync(join(row.folder, 'bin', row.program))) installFromConda(row)
for (const folder of npm) installNodePackages(folder)

/** Installs the locked packages of a directory in src/testing/, if needed. Install scripts are not run. */
function installNodePackages(folder) {
  const [from, to] = [join(ROOT, 'src', 'testing', folder), join(ROOT, '.tmp', folder)]
  const [wanted, done] = [join(from, 'package-lock.json'), join(to, 'installed.json')]
  if (existsSync(done) && readFileSync(done, 'utf8') === readFileSync(wanted, 'utf8')) return
  say(`installing ${folder} for tests...`)
  mkdirSync(to, { recursive: true })
  for (const name of ['package.json', 'package-lock.json', '.npmrc'])
    if (existsSync(join(from, name))) cpSync(join(from, name), join(to, name))
  const args = ['ci', '--ignore-scripts', '--no-audit', '--no-fund']
  if (run('npm', args, { cwd: to }) === 0) cpSync(wanted, done)
  else say('the installation failed: some tests will be skipped')
}

function install(packages) {
  const hasApt = spawnSync('apt-get', ['--version'], { stdio: 'ignore' }).status === 0
  if (!hasApt || process.getuid?.() !== 0) {
    say(`cannot install ${packages.join(', ')} (needs root and apt-get): some tests will be skipped`)
    return
  }
  say(`installing Debian packages for tests: ${packages.join(', ')}...`)
  // RUNLEVEL=1 keeps the installations from starting servers.
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' }
  const args = ['install', '-y', '-q', '--no-install-recommends', ...packages]
  if (run('apt-get', args, { env }) === 0) return
  run('apt-get', ['update', '-q'], { env })
  if (run('apt-get', args, { env }) !== 0) say('the installation failed: some tests will be skipped')
}

function installFromConda({ package: name, folder, program }) {
  if (spawnSync('micromamba', ['--version'], { stdio: 'ignore' }).status !== 0) {
    const remedy = `install micromamba, or put ${name} at ${join(folder, 'bin', program)}`
    say(`cannot install ${name}, so some tests will be skipped: ${remedy}`)
    return
  }
  say(`installing ${name} for tests...`)
  const args = [
    'create',
    '-y',
    '-q',
    '-p',
    folder,
    '--override-channels',
    '-c',
    'conda-forge',
    ...name.split(' '),
  ]
  if (run('micromamba', args) !== 0) say('the installation failed: some tests will be skipped')
}
