/** The type `xml` (F47): well-formed content, which is stored as it was written. */

import { SCALAR_TYPES_LEVEL as level } from '../../../engine/history/versions.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { declarationText, splitDeclaration, xmlProblem } from '../xml-syntax.ts'

export function checkedXml(text: string, isDocument: boolean): string {
  const problem = xmlProblem(text, isDocument)
  if (problem === null) return text
  throw new SqlFailure(isDocument ? 'INVALID_XML_DOCUMENT' : 'INVALID_XML_CONTENT', [problem])
}

/** The output leaves out the encoding, and a declaration that says nothing else. */
function xmlText(value: string): string {
  const { declaration, rest } = splitDeclaration(value)
  const shown = declarationText(declaration)
  return shown === '' && rest.startsWith('\n') ? rest.slice(1) : shown + rest
}

export const xml: TypeDescriptor<string> = {
  number: 66,
  catalog: [{ name: 'xml', oid: 142, arrayOid: 143, category: 'U', level }],
  row: 'text',
  key: 'text',
  lacks: 'comparisons',
  hasUnorderedKeys: true,
  isLong: true,
  surcharges: { read: { cost: 100, bytes: 20 } },
  text: xmlText,
  castText: String,
  readText: (text) => checkedXml(text, false),
}
