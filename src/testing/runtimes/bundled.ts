/** A module with all that it imports, as a bundler makes it for a page. */
import { rolldown } from 'rolldown'

/** `input`: the path of a compiled module. What only Node.js has is an error. */
export async function bundled(input: string): Promise<string> {
  const onLog = (_level: string, { message }: { message: string }): never => {
    throw new Error(message)
  }
  const bundle = await rolldown({ input, platform: 'browser', onLog })
  const { output } = await bundle.generate({ format: 'esm', minify: true })
  await bundle.close()
  return output[0].code
}
