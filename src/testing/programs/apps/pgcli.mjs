/** pgcli in a terminal: statements, backslash commands, and completions from the catalogs. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'
import { failoverStep, installed, start } from './service.mjs'
import { finish, step, url } from './steps.mjs'

const SCHEMA = [
  'create table customers (id serial primary key, nickname text unique)',
  "create type mood as enum ('calm')",
  'create table orders (buyer int references customers, mood mood)',
  'create view regulars as select nickname from customers',
]
const CLEAR_LINE = '\x15'

writeFileSync('config', '[main]\nkeyring = False\nenable_pager = False\ndestructive_warning = off\n')
const terminal = start(
  ['script', '-qec', `stty cols 200 rows 50; exec ${installed} --pgclirc config ${url}`, '/dev/null'],
  {
    TERM: 'xterm',
    PROMPT_TOOLKIT_NO_CPR: '1',
    XDG_CONFIG_HOME: process.cwd(),
  },
)

/** Types text, and returns a function for the output since then. */
function type(text) {
  const from = terminal.output.length
  terminal.write(CLEAR_LINE + text)
  return () => {
    assert.ok(!terminal.output.includes('Traceback'), 'pgcli has raised an exception')
    return stripVTControlCharacters(terminal.output.slice(from))
  }
}

async function run(line, expected) {
  const shown = type(`${line}\r`)
  await terminal.until(() => /Time: .*>/s.test(shown()))
  assert.match(shown(), expected)
}

/** Completions load in the background, and appear only when a key is typed. */
function completes(text, expected) {
  return terminal.until(async () => {
    const shown = type(text)
    await sleep(2_000)
    return shown().includes(expected)
  })
}

await step('connect and create tables', async () => {
  await terminal.until(() => /app_\d+>/.test(terminal.output))
  // pgcli raises an exception if a table appears while it loads completions, also on PostgreSQL.
  await completes('select * from informa', 'information_schema')
  await run(SCHEMA.join('; '), /CREATE VIEW/)
})

await step('describe', async () => {
  await run('\\d+ customers', /nextval.*customers_nickname_key.*orders_buyer_fkey/s)
  await run('\\d+ regulars', /FROM customers/)
  const lists = {
    'dt+': /orders/,
    di: /customers_pkey/,
    ds: /customers_id_seq/,
    dv: /regulars/,
    dT: /mood/,
    dn: /public/,
    du: /\| app /,
    df: /SELECT 0/,
    dx: /plpgsql/,
    l: /UTF8/,
  }
  for (const [command, expected] of Object.entries(lists)) await run(`\\${command}`, expected)
})

await step('complete tables, columns and joins', async () => {
  await completes('select * from regu', 'regulars')
  await completes('select * from customers where nick', 'nickname')
  await completes('select * from orders join cus', 'customers.id = orders.buyer')
})

await failoverStep({
  request: (name) => run(`insert into customers (nickname) values ('${name}')`, /INSERT 0 1/),
  stored: 'SELECT nickname FROM customers',
  clients: 1,
})

finish()
