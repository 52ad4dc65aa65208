/** The URL of a worker's module: next to its parent, with the same extension (.ts in source, .js when built). */

/** `name` without extension; `from` is the caller's import.meta.url. */
export function siblingModule(name: string, from: string): URL {
  return new URL(`./${name}${from.endsWith('.ts') ? '.ts' : '.js'}`, from)
}
