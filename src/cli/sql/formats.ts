/** The output formats of the SQL CLI. */
export const FORMATS = ['table', 'json', 'csv'] as const
export type OutputFormat = (typeof FORMATS)[number]
