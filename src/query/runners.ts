/** Statement dispatch: maps each kind of statement to the function that executes it. */

import { SqlFailure } from '../sql/errors/failure.ts'
import type { StatementSyntax } from '../sql/parser/syntax.ts'
import { accountRunners } from './accounts/users.ts'
import type { QueryHost, RunStatement, RunTransaction } from './host.ts'
import { liveRunners } from './live/statements.ts'
import { storageRunners } from './parquet/statements/runners.ts'
import { explainRunner } from './reads/explain.ts'
import { SqlReads } from './reads/reads.ts'
import { selectPlans, selectRunner } from './reads/select.ts'
import { bindRunners } from './schema/runner.ts'
import { schemaRunners } from './schema/runners.ts'
import { SqlWrites } from './writes/writes.ts'

type Kind = StatementSyntax['kind']

export interface Runners {
  readonly statements: ReadonlyMap<Kind, RunStatement>
  readonly transaction: RunTransaction
}

export function makeRunners(host: QueryHost): Runners {
  const refuse: RunStatement = ({ parsed: { statement } }) => {
    const { what, hint } = statement as Extract<StatementSyntax, { readonly kind: 'unsupported' }>
    throw new SqlFailure('NOT_SUPPORTED', [what, hint], statement.at)
  }
  const reads = new SqlReads(host)
  const selects = selectPlans(host)
  const writes = new SqlWrites(host, reads, selects)
  return {
    statements: new Map([
      ['unsupported', refuse],
      ['select', selectRunner(host, reads, selects)],
      ['insert', writes.run],
      ['update', writes.run],
      ['delete', writes.run],
      ['explain', writes.explain(explainRunner(host, reads, selects))],
      ...schemaRunners(host),
      ...accountRunners(host),
      ...storageRunners(host),
      ...bindRunners(host, liveRunners),
    ]),
    transaction: writes.transaction,
  }
}
