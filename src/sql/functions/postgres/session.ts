/** Functions of the `postgres` dialect that read or change the session. They run only on the gateway node (P5). */

import { serverVersion } from '../../../protocol/postgres-versions.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { type GatewayState, gatewayOf } from '../../expression/gateway-state.ts'
import { PG_CATALOG, schemaName } from '../../schema/namespace-names.ts'
import {
  checkWithheldPath,
  isTemporaryTarget,
  type NameResolution,
  pathNamespaces,
} from '../../schema/resolver.ts'
import { ownTemporary, PG_TEMP } from '../../schema/temporary.ts'
import type { Value } from '../../types/value.ts'
import { declaredType, define, type SqlFunction, type Stability, signature, strict } from '../function.ts'
import { defineSet, type SetFunction } from '../set-function.ts'
import type { FunctionSet } from './function-set.ts'

type Evaluation = (gateway: GatewayState, args: readonly Value[], context: StatementContext) => Value

export function onGateway(
  number: number,
  names: string,
  signatures: string,
  stability: Stability,
  evaluate: Evaluation,
): SqlFunction {
  const [name = ''] = names.split(',')
  return define(
    number,
    names,
    signatures,
    (_call, args) => (row, frame) => {
      const values = args.map((arg) => arg(row, frame))
      return evaluate(gatewayOf(frame.context, name), values, frame.context)
    },
    { isFrozen: false, stability },
  )
}

/** Throws SqlFailure. */
function currentSchemas(gateway: GatewayState, withImplicit: boolean, count?: number): string[] {
  const find = (resolution: NameResolution): string[] =>
    schemasOnPath(resolution, withImplicit).slice(0, count)
  checkWithheldPath(gateway, 'the current schema', find)
  return find(gateway)
}

function schemasOnPath(gateway: NameResolution, withImplicit: boolean): string[] {
  const { definitions, environment } = gateway
  const names = pathNamespaces(gateway).map(({ name }) => schemaName(definitions, name))
  const isImplicit = !environment.searchPath.includes(PG_CATALOG)
  const explicit = isImplicit ? names.filter((name) => name !== PG_CATALOG) : names
  const own = ownTemporary(gateway)
  // PostgreSQL would create the temporary schema here. Its alias serves as well.
  if (own === null && isTemporaryTarget(gateway, { namespace: '' })) explicit.unshift(PG_TEMP)
  const implicit = [own && schemaName(definitions, own.name), isImplicit ? PG_CATALOG : null].filter(
    (name): name is string => withImplicit && name !== null && !explicit.includes(name),
  )
  return [...new Set([...implicit, ...explicit])]
}

const currentSetting: Evaluation = ({ session }, [name, isOptional = false]) => {
  if (name === null || isOptional === null) return null
  return isOptional ? session.setting(name as string) : session.show(name as string)
}

/** current_setting() after a set_config() in the same statement, where it cannot be computed in advance. */
export const CHANGED_SETTING = 1940

/** session_user where it differs from current_user. Elsewhere the two are one function, which replicas have. */
export const SESSION_USER = 1941

const setConfig: Evaluation = ({ session }, [name, value, isLocal]) => {
  if (name === null) throw new SqlFailure('SETTING_NEEDS_NAME')
  session.set(name as string, value as string | null, isLocal === true)
  return session.setting(name as string)
}

const FILE_FIELDS = [
  { name: 'name', type: declaredType('text') },
  { name: 'size', type: declaredType('bigint') },
  { name: 'modification', type: declaredType('timestamp') },
]

/** O12: a temporary file is unlinked before it has any contents, so no directory lists it. */
export const temporaryFiles: SetFunction = defineSet(
  'pg_ls_tmpdir',
  ['-> record', 'oid -> record'].map((text) =>
    signature(text, () => ({ kind: 'record', fields: FILE_FIELDS })),
  ),
  (_args, _call, _spend, context) => {
    if (gatewayOf(context, 'pg_ls_tmpdir').session.setting('is_superuser') === 'on') return []
    throw new SqlFailure('NOT_PERMITTED', ['execute the function pg_ls_tmpdir'])
  },
  { columns: FILE_FIELDS.map(({ name }) => name) },
)

const sleep: Evaluation = ({ control }, [seconds]) => {
  if (seconds === null) return null
  // R12: a follower's clock runs 0.1% slow and shows whole milliseconds, but must show at least the requested time.
  if ((seconds as number) > 0) control.sleepMs += 1001 * (seconds as number) + 1
  return ''
}

export const sessionSet: FunctionSet = {
  title: 'Session',
  functions: [
    onGateway(
      1900,
      'version',
      '-> text',
      'statement',
      ({ environment }, _args, { version }) =>
        `PostgreSQL ${serverVersion(environment.postgresVersion)} (Kvorum ${version})`,
    ),
    onGateway(
      1901,
      'current_database,current_catalog',
      '-> name',
      'statement',
      (gateway) => gateway.environment.database,
    ),
    onGateway(
      1902,
      'current_schema',
      '-> name',
      'statement',
      (gateway) => currentSchemas(gateway, false, 1)[0] ?? null,
    ),
    onGateway(1903, 'current_schemas', 'boolean -> name[]', 'statement', (gateway, [all]) =>
      all === null ? null : currentSchemas(gateway, all === true),
    ),
    define(
      1904,
      'current_user,session_user,user,current_role',
      '-> name',
      () => (_row, frame) => frame.context.user,
      {
        stability: 'statement',
      },
    ),
    onGateway(SESSION_USER, 'session_user', '-> name', 'statement', ({ session }) =>
      session.setting('session_authorization'),
    ),
    onGateway(1905, 'current_setting', 'text [boolean] -> text', 'statement', currentSetting),
    onGateway(CHANGED_SETTING, 'current_setting', 'text [boolean] -> text', 'never', currentSetting),
    onGateway(1906, 'set_config', 'text text boolean -> text', 'never', setConfig),
    onGateway(1907, 'pg_backend_pid', '-> int', 'statement', ({ session }) => session.processId),
    onGateway(
      1914,
      'pg_trigger_depth',
      '-> int',
      'statement',
      ({ control }) => control.statement.triggers.depth,
    ),
    onGateway(5600, 'current_query', '-> text', 'statement', ({ control }) => control.statement.clientText),
    onGateway(1908, 'pg_sleep', 'double -> void', 'never', sleep),
    // Every node accepts writes.
    define(
      1911,
      'pg_is_in_recovery',
      '-> boolean',
      strict(() => false),
      { isFrozen: false },
    ),
    onGateway(1913, 'pg_client_encoding', '-> name', 'statement', ({ session }) =>
      session.setting('client_encoding'),
    ),
  ],
  hides: [343, 344, 350, 351],
}
