/** DDL generation for row-level security (F28). The statements are valid under any search path. */

import { POSTGRES } from '../environment.ts'
import { QueryMeter } from '../expression-binder/query-meter.ts'
import { printName } from '../names/print-name.ts'
import type { Definitions, TableDefinition } from '../schema/definition.ts'
import { definingOid } from '../schema/extensions.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { FIRST_OID, TABLE_OIDS } from '../schema/oids.ts'
import {
  conditionsOfPolicy,
  type PolicyCondition,
  type PolicyDefinition,
  policiesOf,
  policyDependencies,
} from '../schema/policies.ts'
import { roleText } from './access-ddl.ts'
import { withMark } from './author-marks.ts'
import { qualifyCalls } from './built-in-calls.ts'
import { exportStyle } from './deparse/exported-view.ts'
import { printPolicyCondition } from './deparse/policy-text.ts'
import { DdlPrinter } from './expression-ddl.ts'
import { commentOn } from './table-ddl.ts'

/** The ObjectDdl of all policies of a table. It has no OID of its own, and so takes that of the table's row type. */
export function rowSecurityDdl(definitions: Definitions, table: TableDefinition) {
  const { oid = 0, namespace, name } = table
  const database = databaseOf(namespace)
  const needed = policiesOf(table).flatMap((policy) => [
    ...policy.roles,
    ...conditionsOfPolicy(policy).map(({ author }) => author),
    ...policyDependencies(policy).map((each) => definingOid(definitions, database, each.oid)),
  ])
  return {
    kind: 'row security',
    oid: oid + TABLE_OIDS.rowType,
    namespace,
    name,
    dialect: 'postgres',
    database,
    statements: statementsOfTable(definitions, table),
    dependsOn: [...new Set([oid, ...needed.filter((each) => each >= FIRST_OID)])],
    isClassic: false,
    warning: '',
  } as const
}

/** If a policy cannot be restored, none is, and the table shows no rows. A subset could show too many. */
function statementsOfTable(definitions: Definitions, table: TableDefinition): string[] {
  const policies = policiesOf(table)
  const target = new DdlPrinter(definitions, 'postgres').qualified(table)
  const reader = { definitions, environment: POSTGRES }
  const style = exportStyle(definitions, table.namespace)
  const clause = (words: string, condition: PolicyCondition | undefined): string => {
    if (condition === undefined) return ''
    const text = printPolicyCondition(condition, table, reader, new QueryMeter(), style)
    return ` ${words} (${withMark(qualifyCalls(text, definitions, table.namespace), definitions, condition.author)})`
  }
  const statementsOf = ({
    name,
    isRestrictive,
    command,
    roles,
    using,
    check,
    comment,
  }: PolicyDefinition): string[] => {
    const own = `POLICY ${printName(name)} ON ${target}`
    const to = roles.map((oid) => roleText(definitions, oid))
    const scope = `${isRestrictive ? ' AS RESTRICTIVE' : ''} FOR ${command.toUpperCase()} TO ${to.join(', ')}`
    return [
      `CREATE ${own}${scope}${clause('USING', using)}${clause('WITH CHECK', check)}`,
      ...commentOn(own, comment),
    ]
  }
  return [
    ...rowSecuritySwitches(definitions, table),
    ...(policies.length === 0 ? [] : [['BEGIN', ...policies.flatMap(statementsOf), 'COMMIT'].join(';\n')]),
  ]
}

export function rowSecuritySwitches(definitions: Definitions, table: TableDefinition): string[] {
  const { isEnabled, isForced } = table.rowSecurity ?? {}
  const target = new DdlPrinter(definitions, 'postgres').qualified(table)
  const actions = [...(isEnabled ? ['ENABLE'] : []), ...(isForced ? ['FORCE'] : [])]
  return actions.map((action) => `ALTER TABLE ${target} ${action} ROW LEVEL SECURITY`)
}
