/** Names codec: encodes what the names in a stored text mean (F1). */

import { BOOLEAN, DIALECT, type FieldCodec, listOf, oneOf, recordOf, STRING, U32 } from './field-codec.ts'
import {
  CONSTANT_KINDS,
  type FunctionRow,
  type NameReference,
  REFERENCE_KINDS,
  type SourceColumn,
  type StoredConstant,
  type StoredNames,
  type ViewSource,
} from './objects.ts'

const SOURCE_COLUMN = recordOf<SourceColumn>({ id: [1, U32], name: [2, STRING], dialect: [3, DIALECT] })
export const VIEW_SOURCE = recordOf<ViewSource>({
  at: [1, U32],
  oid: [2, U32],
  namespace: [3, STRING],
  name: [4, STRING],
  columns: [5, listOf(SOURCE_COLUMN)],
  hasCurrentRow: [6, BOOLEAN],
})
const CONSTANT: FieldCodec<StoredConstant> = recordOf<StoredConstant>({
  kind: [1, oneOf(CONSTANT_KINDS)],
  text: [2, STRING],
  oid: [3, U32],
  label: [4, U32],
  items: [5, listOf({ write: (to, item) => CONSTANT.write(to, item), read: (from) => CONSTANT.read(from) })],
  field: [6, U32],
  shape: [7, listOf(U32)],
})
export const REFERENCE = recordOf<NameReference>({
  at: [1, U32],
  oid: [2, U32],
  kind: [3, oneOf(REFERENCE_KINDS)],
  fields: [4, listOf(SOURCE_COLUMN)],
  constant: [5, CONSTANT],
  number: [6, U32],
})
export const FUNCTION_ROW = recordOf<FunctionRow>({
  at: [1, U32],
  call: [2, U32],
  columns: [3, listOf(SOURCE_COLUMN)],
  oid: [4, U32],
})
export const NAMES = recordOf<StoredNames>({
  sources: [1, listOf(VIEW_SOURCE)],
  references: [2, listOf(REFERENCE)],
  functionRows: [3, listOf(FUNCTION_ROW)],
})
