/** The numbers of the special forms on arrays, records and JSON, which the binder and planner refer to. */

export const CONTAINER = {
  jsonArray: 312,
  array: 1200,
  row: 1201,
  field: 1202,
  element: 1203,
  slice: 1204,
  withElement: 1205,
  inArray: 1206,
  quantified: 1207,
  quantifiedAtGateway: 1208,
  hasOnlyNulls: 1209,
  hasNoNulls: 1210,
  jsonInZone: 1211,
  jsonByValue: 1212,
  jsonPath: 1213,
  jsonbSubscript: 1214,
  withKeys: 1215,
  arrayOfJson: 1216,
  styledIntervals: 3300,
} as const
