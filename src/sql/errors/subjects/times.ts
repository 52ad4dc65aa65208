/** SQL errors about dates, times, intervals and time zones. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const timeErrors = {
  DATE_OUT_OF_RANGE: { number: 104, state: '22008', text: 'date/time field value out of range: "{0}"' },
  UNKNOWN_TIME_UNIT: { number: 216, state: '22023', text: 'unit "{0}" not recognized for type {1}' },
  INVALID_TIME_TEXT: { number: 900, state: '22007', text: 'invalid input syntax for type {0}: "{1}"' },
  TIME_OUT_OF_RANGE: { number: 901, state: '22008', text: '{0}' },
  ZONE_OFFSET_OUT_OF_RANGE: {
    number: 902,
    state: '22009',
    text: 'time zone displacement out of range: "{0}"',
  },
  UNKNOWN_TIME_ZONE: { number: 903, state: '22023', text: 'time zone "{0}" not recognized' },
  INTERVAL_FIELD_OUT_OF_RANGE: {
    number: 904,
    state: '22015',
    text: 'interval field value out of range: "{0}"',
  },
  TIME_UNIT_NOT_SUPPORTED: { number: 905, state: '0A000', text: 'unit "{0}" not supported for type {1}' },
  INVALID_TIME_FORMAT: { number: 906, state: '22007', text: '{0}' },
} as const satisfies SqlErrorSpecs
