/** Policy codec: encodes the row-level security of a table. */

import { ByteWriter } from '../../lib/byte-writer.ts'
import { BOOLEAN, DEPENDENCY, listOf, oneOf, recordOf, STRING, U32 } from './field-codec.ts'
import { FUNCTION_ROW, REFERENCE, VIEW_SOURCE } from './names-codec.ts'
import { POLICY_COMMANDS, type PolicyCondition, type PolicyDefinition, type RowSecurity } from './policies.ts'

export const CONDITION = recordOf<PolicyCondition>({
  text: [1, STRING],
  sources: [2, listOf(VIEW_SOURCE)],
  references: [3, listOf(REFERENCE)],
  functionRows: [4, listOf(FUNCTION_ROW)],
  dependsOn: [5, listOf(DEPENDENCY)],
  searchPath: [6, listOf(STRING)],
  timeZone: [7, STRING],
  author: [8, U32],
})
const POLICY = recordOf<PolicyDefinition>({
  oid: [1, U32],
  name: [2, STRING],
  comment: [3, STRING],
  command: [4, oneOf(POLICY_COMMANDS)],
  isRestrictive: [5, BOOLEAN],
  roles: [6, listOf(U32)],
  using: [7, CONDITION],
  check: [8, CONDITION],
})
export const ROW_SECURITY = recordOf<RowSecurity>({
  isEnabled: [1, BOOLEAN],
  isForced: [2, BOOLEAN],
  policies: [3, listOf(POLICY)],
})

export function isSameRowSecurity(a: RowSecurity | undefined, b: RowSecurity | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && encoded(a).equals(encoded(b)))
}

function encoded(rowSecurity: RowSecurity): Buffer {
  const writer = new ByteWriter()
  ROW_SECURITY.write(writer, rowSecurity)
  return writer.finish()
}
