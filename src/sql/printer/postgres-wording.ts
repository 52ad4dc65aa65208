/** PostgreSQL's SQLSTATE and wording for the errors whose `classic` form differs. Clients match on both. */

import type { SqlErrorSpec } from '../errors/error-spec.ts'
import type { SqlErrorName, SqlFailure } from '../errors/failure.ts'

type Wording = Partial<Omit<SqlErrorSpec, 'number'>>

export function postgresWording({ code, values }: SqlFailure): Wording | undefined {
  // PostgreSQL does not quote a column that was written with its table, which is the fourth value.
  if (code === 'UNKNOWN_COLUMN' && values[3]) return { text: 'column {0} does not exist' }
  return POSTGRES_WORDING[code]
}

const POSTGRES_WORDING: { readonly [Name in SqlErrorName]?: Wording } = {
  TABLE_NOT_FOUND: { text: 'relation "{3}" does not exist' },
  TABLE_EXISTS: { text: 'relation "{1}" already exists' },
  INDEX_EXISTS: { text: 'relation "{1}" already exists' },
  INDEX_NOT_FOUND: { text: 'index "{1}" does not exist' },
  NAMESPACE_NOT_FOUND: { text: 'schema "{0}" does not exist' },
  CREATE_NAMESPACE_FIRST: { text: 'schema "{0}" does not exist' },
  NAMESPACE_EXISTS: { text: 'schema "{0}" already exists' },
  NAMESPACE_NOT_EMPTY: {
    text: 'cannot drop schema {0} because other objects depend on it',
    hint: 'Use DROP ... CASCADE to drop the dependent objects too.',
  },
  MULTIPLE_PRIMARY_KEYS: { text: 'multiple primary keys{0} are not allowed' },
  DUPLICATE_COLUMN: { text: 'column "{0}" specified more than once' },
  SAME_COLUMN: { text: 'column "{0}" specified more than once' },
  UNKNOWN_COLUMN: { text: 'column "{0}"{2} does not exist' },
  COLUMN_NOT_FOUND: { text: 'column "{0}"{1} does not exist' },
  COLUMN_EXISTS: { text: 'column "{0}"{1} already exists' },
  CONSTRAINT_EXISTS: { text: 'constraint "{0}"{1} already exists' },
  CONSTRAINT_NOT_FOUND: { text: 'constraint "{0}"{1} does not exist' },
  ORPHAN_ROW: { text: 'insert or update on table "{1}" violates foreign key constraint "{2}"' },
  STILL_REFERENCED: {
    text: 'update or delete on table "{4}" violates foreign key constraint "{2}" on table "{1}"',
  },
  SECOND_CHANGE: { text: 'ON CONFLICT DO UPDATE command cannot affect row a second time' },
  NO_CONSTRAINT: {
    text: 'there is no unique or exclusion constraint matching the ON CONFLICT specification',
  },
  VALUE_TOO_LONG: { text: 'value too long for type character varying({1})', fields: { column: '{0}' } },
  ALWAYS_GENERATED: { text: 'cannot insert a non-DEFAULT value into column "{0}"' },
  USER_EXISTS: { text: 'role "{0}" already exists' },
  USER_NOT_FOUND: { text: 'role "{0}" does not exist' },
  ADMIN_ONLY: { text: 'permission denied: the role dba or system is required for {0}' },
  NOT_PERMITTED: { text: 'permission denied to {0}' },
  TABLE_HIDDEN: { text: 'permission denied, or the relation does not exist' },
  STATE_GONE: { state: '72000' },
  // PostgreSQL allows what these refuse, so they are missing features and not mistakes of the client.
  NOT_IN_TRANSACTION: { state: '0A000', text: '{0} inside a transaction is not supported' },
  TYPE_CHANGE: { state: '0A000' },
  ORDER_BY_PARAMETER: { state: '0A000' },
  INVALID_COLUMN_TYPE: { state: '0A000' },
}
