/**
 * Times in milliseconds. SQL in `classic` takes an integer for microseconds, so Date.now() would be in January 1970.
 * The client cannot know which parameters become timestamps, so it asks the node to refuse that for such numbers.
 */

/** The name of that request, as a query parameter and as an option of a subscription. */
export const REFUSE_MILLISECONDS = 'refuse_milliseconds'

/** As milliseconds, it is between 1973 and 2286. As microseconds, it is in the first four months of 1970. */
export function mayBeMilliseconds(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 1e11 && (value as number) < 1e13
}
