/** The options of a view and the defaults of its columns (F35). */

import { bindQuery } from '../binder/bind-query.ts'
import { NO_UPDATABLE_COLUMNS, updatabilityOf } from '../binder/updatable-views.ts'
import { SqlFailure } from '../errors/failure.ts'
import { ofRelation } from '../names/qualifiers.ts'
import type { OptionSyntax, TableChange } from '../parser/syntax.ts'
import { checkOptionOf, type ViewDefinition, viewOptions } from '../schema/objects.ts'
import { currentType } from '../schema/user-types.ts'
import { tableOfView } from '../schema/view-table.ts'
import { columnNamed } from './columns.ts'
import type { TableDdlContext } from './constraints.ts'
import { isTrue, SWITCH, withParameters } from './relation-parameters.ts'
import { storedDefault } from './stored-expression.ts'

const VIEW_PARAMETERS = {
  security_barrier: SWITCH,
  security_invoker: SWITCH,
  check_option: ['local', 'cascaded'],
}

/** Sets or resets options. Throws SqlFailure. */
export function withViewOptions(
  view: ViewDefinition,
  given: readonly OptionSyntax[],
  isReset: boolean,
  ddl: TableDdlContext,
): ViewDefinition {
  const { environment } = ddl.inputs
  const options = withParameters(viewOptions(view), given, isReset, VIEW_PARAMETERS)
  const isSet = (name: string): true | undefined => isTrue(options, name) || undefined
  const after = {
    ...view,
    isBarrier: isSet('security_barrier'),
    isInvoker: isSet('security_invoker'),
    options,
  }
  if (checkOptionOf(after) === undefined) return options.length > 0 ? after : { ...after, options: undefined }
  const found = updatabilityOf(after, { definitions: ddl.definitions, environment, bindQuery })
  if (typeof found !== 'string' && found.columns.some(Boolean)) return after
  throw new SqlFailure('CHECK_OPTION_NOT_UPDATABLE', [
    typeof found === 'string' ? found : NO_UPDATABLE_COLUMNS,
  ])
}

/** One action of ALTER VIEW or ALTER TABLE. Throws SqlFailure. */
export function withViewAction(
  view: ViewDefinition,
  action: TableChange,
  ddl: TableDdlContext,
): ViewDefinition {
  if (action.kind === 'no effect') return view
  // `kvorum export` could not write it in the dialect of the view.
  if (view.queryDialect === 'classic')
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['altering a view of the classic dialect in this way', 'replace it in the postgres dialect'],
      action.at,
    )
  if (action.kind === 'options') return withViewOptions(view, action.options, action.isReset === true, ddl)
  if (action.kind !== 'default')
    throw new SqlFailure('WRONG_OBJECT_KIND', [view.name, 'a table', 'It is a view.'], action.at)
  const { value: expression, text } = action
  const { id, type } = columnNamed(tableOfView(view).columns, action.column, 'postgres', ofRelation(view))
  const stored = expression && storedDefault({ expression, text }, currentType(type, ddl.definitions), ddl)
  const columns = view.columns.map((column, at) => {
    const { default: _old, ...rest } = column
    return at + 1 === id ? { ...rest, ...(stored && { default: stored }) } : column
  })
  return { ...view, columns }
}
