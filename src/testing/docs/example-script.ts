/** TypeScript examples in the docs: type-checked against the package, run, and compared with their comments. */

const SETTINGS = '--module nodenext --target es2023 --strict --skipLibCheck --types node --noEmitOnError'

/**
 * Returns a shell script that checks and runs the example in a checkout, where the package resolves by name. A
 * statement followed by a value in a comment, such as `await get('a') // { ok: true }`, must yield that value.
 */
export function exampleScript(text: string): string {
  const checked = text.replace(
    /^((?:await )?[\w.]+\(.*\)) +\/\/ (\{.*\}|'.*'|\d+)$/gm,
    'deepEqual($1 as unknown, $2)',
  )
  const source = `import { deepEqual } from 'node:assert/strict'\n${checked}`
  return `cat > example.mts <<'END-OF-FILE'
${source}END-OF-FILE
node node_modules/typescript/bin/tsc ${SETTINGS} example.mts
timeout 60 node example.mjs`
}
