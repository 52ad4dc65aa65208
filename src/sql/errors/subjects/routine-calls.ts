/** SQL errors about calls of routines, and about the results of SQL functions. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const routineCallErrors = {
  CALL_SYNTAX: { number: 2200, state: '42601', text: '{0}' },
  CALL_OF_PROCEDURE: {
    number: 2201,
    state: '42809',
    text: '{0} is a procedure',
    hint: 'to call a procedure, use CALL',
  },
  CALL_OF_FUNCTION: {
    number: 2202,
    state: '42809',
    text: '{0} is not a procedure',
    hint: 'to call a function, use SELECT',
  },
  CALL_OF_TRIGGER: { number: 2203, state: '0A000', text: 'trigger functions can only be called as triggers' },
  NO_MATCHING_PROCEDURE: { number: 2204, state: '42883', text: 'procedure {0} does not exist' },
  CALL_TYPES: { number: 2205, state: '42804', text: '{0}' },
  RETURN_TYPE_MISMATCH: {
    number: 2206,
    state: '42P13',
    text: 'return type mismatch in function declared to return {0}',
    hint: '{1}',
  },
  NOT_IN_SQL_FUNCTION: { number: 2207, state: '0A000', text: '{0} is not allowed in an SQL function' },
  OVERLOAD_OF_SERVICE: {
    number: 2220,
    state: '42725',
    text: "the call {0} would run a service's routine instead of a built-in one or an administrator's",
    hint: 'name the schema of the one that you mean, such as pg_catalog or public',
  },
  VIEW_OF_SERVICE: {
    number: 2221,
    state: '42501',
    text: 'view "{0}" belongs to a service, and would call a function with the privileges or data of an administrator',
    hint: 'read the view as a service, or review it and replace it as an administrator',
  },
  EXPRESSION_OF_SERVICE: {
    number: 3190,
    state: '42501',
    text: 'function "{0}" or the expression that calls it belongs to a service, which may not read table "{1}"',
    hint: 'drop the default, constraint, column or index, or replace it as an administrator',
  },
  TRIGGER_OF_SERVICE: {
    number: 2222,
    state: '42501',
    text: 'trigger "{0}" or its function belongs to a service, which may not read table "{1}"',
    hint: 'drop the trigger, or replace it as an administrator with a function that root owns',
  },
  NAME_OF_SERVICE: {
    number: 2223,
    state: '42725',
    text: "{0} belongs to a service, and could receive the calls of an administrator's routine of that name",
    hint: "choose another name, create the routine as a service, or review the service's and make root its owner",
  },
} as const satisfies SqlErrorSpecs
