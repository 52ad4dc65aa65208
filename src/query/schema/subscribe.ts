/** SUBSCRIBE TO: returns the WebSocket URL and the message that open the live query. It opens nothing itself. */

import { crc32 } from '../../lib/crc32.ts'
import type { Dialect } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { SqlTokens } from '../../sql/parser/lexer.ts'
import { parse } from '../../sql/parser/parse.ts'
import { lookUpNamespace, lookUpRelation, type NameResolution } from '../../sql/schema/resolver.ts'
import type { RunnerOf } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { LiveFailure } from '../live/live-failure.ts'
import { LivePlans, liveSettings } from '../live/live-plan.ts'
import { answerOf, type ColumnSpec } from '../system/small-answer.ts'
import { readBarrier } from '../waits.ts'

const COLUMNS: ColumnSpec = { status: 'text', ws_url: 'text', subscription: 'json', message: 'text' }
const OPTIONS = ['last_rows', 'batch_size', 'from']
const INSTRUCTIONS = 'Connect to ws_url, authenticate, and send {"type":"subscribe","subscription":…}'

export const subscribe: RunnerOf<'subscribe'> = function* (call, { sql: text, options: given, at }) {
  const { host, environment } = call
  const options: Record<string, number> = {}
  for (const { name, value, at: optionAt } of given) {
    const count = Number(value)
    if (!OPTIONS.includes(name) || !Number.isSafeInteger(count) || count < 0) {
      throw new SqlFailure(
        'INVALID_OPTION',
        [`OPTIONS accepts only ${OPTIONS.join(', ')}, each with an integer of 0 or more`],
        optionAt,
      )
    }
    options[name] = count
  }
  yield* readBarrier(host.group, call.options)
  const { dialect, database } = environment
  const choice = dialect === 'postgres' ? { dialect, database } : {}
  let namespace: string | undefined
  let sql = text
  try {
    if (dialect === 'classic') sql = withNamespace(text, call.namespace)
    else namespace = schemaFor(text, { definitions: host.group.state.tables.definitions, environment })
    new LivePlans(host).get(
      { sql, namespace, ...choice },
      new GatewayContext(host, call.actor.user),
      call.actor,
      liveSettings(host, { sql, namespace, ...choice }, call.options.principal),
    )
  } catch (error) {
    if (error instanceof LiveFailure || error instanceof SqlFailure)
      throw new SqlFailure('INVALID_OPTION', [error.message], at)
    throw error
  }
  const { httpAddress: address } = host.status()
  const id = `sub-${crc32(Buffer.from(sql)).toString(16).padStart(8, '0')}`
  const url = address === '' ? null : `${call.isSecure ? 'wss' : 'ws'}://${address}/v1/ws`
  const subscription = JSON.stringify({ id, sql, namespace_id: namespace, ...choice, options })
  return answerOf(call, COLUMNS, [['active', url, subscription, INSTRUCTIONS]])
}

/** Qualifies the table's name, because the client opens the live query without the namespace of this request. */
function withNamespace(sql: string, namespace: string): string {
  const table = tableOf(sql, 'classic')
  if (table?.namespace !== '') return sql
  const tokens = new SqlTokens()
  tokens.read(sql)
  const start = tokens.starts[table.at]
  return `${sql.slice(0, start)}"${namespace.replaceAll('"', '""')}".${sql.slice(start)}`
}

/** A live query has one schema instead of a search path: the first one that exists and finds the table. */
function schemaFor(sql: string, resolution: NameResolution): string | undefined {
  const { environment } = resolution
  const table = tableOf(sql, 'postgres')
  const findsTable = (schema: string): boolean =>
    table !== null &&
    lookUpNamespace(resolution, schema) !== null &&
    lookUpRelation({ ...resolution, environment: { ...environment, searchPath: [schema] } }, table) !== null
  return environment.searchPath.find(findsTable) ?? environment.searchPath[0]
}

function tableOf(sql: string, dialect: Dialect): QualifiedName | null {
  const statement = parse(sql, dialect)[0]?.statement
  const body = statement?.kind === 'select' ? statement.query.body : null
  return body?.kind === 'select' && body.from?.kind === 'table' ? body.from.table : null
}
