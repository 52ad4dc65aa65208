/** The argument of `\database`, in the shell and in SQL files. */

/** A name in double quotes is a JSON string, so that any name fits on one line. Returns null if it is malformed. */
export function databaseNameIn(argument: string): string | null {
  if (!argument.startsWith('"')) return argument === '' ? null : argument
  try {
    return JSON.parse(argument) as string
  } catch {
    return null
  }
}
