/** Functions of xml. XMLPARSE and XMLSERIALIZE get the keyword DOCUMENT or CONTENT as their first argument. */

import { SqlFailure } from '../../errors/failure.ts'
import { checkedXml } from '../../types/kinds/xml.ts'
import type { Value } from '../../types/value.ts'
import { declarationText, splitDeclaration, type XmlDeclaration, xmlProblem } from '../../types/xml-syntax.ts'
import type { Collector } from '../aggregate.ts'
import { defineAggregate } from '../aggregates.ts'
import { JoinedText, plainText } from '../collectors.ts'
import { type CompileCall, define, strict } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import type { FunctionSet } from './function-set.ts'

function isWellFormed(isDocument: boolean): CompileCall {
  return strict((text: string) => xmlProblem(text, isDocument) === null)
}

const parse = strict((form: string, text: string) => checkedXml(text, form === 'document'))
const serialize = strict((form: string, value: string) => {
  if (form === 'document' && xmlProblem(value, true) !== null) throw new SqlFailure('NOT_AN_XML_DOCUMENT')
  return value
})

/** The parts lose their declarations. The result has the version and the `standalone` that all of them agree on. */
class JoinedXml implements Collector {
  readonly #text = new JoinedText(plainText)
  #common: XmlDeclaration | null = null

  add(value: Value): void {
    const { declaration, rest } = splitDeclaration(value as string)
    const { version, standalone } = this.#common ?? declaration
    this.#common = {
      version: version === declaration.version ? version : undefined,
      standalone: standalone === 'no' ? declaration.standalone && 'no' : standalone && declaration.standalone,
    }
    this.#text.add(rest, null)
  }

  result(): Value {
    return this.#common && `${declarationText(this.#common)}${this.#text.result()}`
  }

  get heldBytes(): number {
    return this.#text.heldBytes
  }
}

const joined = defineAggregate('xmlagg', 'xml -> xml', () => () => new JoinedXml(), { dependsOnOrder: true })

const CHECKING = { steps: { call: 5000, character: 120 } } as const
const TEST = 'text -> boolean'

export const xmlSet: FunctionSet = {
  title: 'XML',
  hides: [],
  aggregates: [joined],
  functions: [
    define(FUNCTION.xmlParse, 'xmlparse', 'text text -> xml', parse, CHECKING),
    define(FUNCTION.xmlSerialize, 'xmlserialize', 'text xml -> text', serialize, CHECKING),
    define(FUNCTION.isDocument, 'is document', 'xml -> boolean', isWellFormed(true), CHECKING),
    define(8083, 'xml_is_well_formed,xml_is_well_formed_content', TEST, isWellFormed(false), CHECKING),
    define(8084, 'xml_is_well_formed_document', TEST, isWellFormed(true), CHECKING),
  ],
}
