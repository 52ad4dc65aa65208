/**
 * Bundles src/console/ into the files that a node serves at /console: index.html, and scripts, a style sheet and an
 * icon with content hashes in their names. The libraries' licenses are collected in licenses.txt.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'rolldown'

const root = join(import.meta.dirname, '..')
const source = join(root, 'src', 'console')
const STYLES = ['base', 'frame', 'parts', 'pages', 'keys', 'sql', 'tables']

export async function bundleConsole(outdir) {
  if (!existsSync(source)) return
  const { output } = await build({
    input: { console: join(source, 'main.tsx') },
    platform: 'browser',
    tsconfig: join(source, 'tsconfig.json'),
    output: {
      dir: outdir,
      format: 'esm',
      entryFileNames: '[name]-[hash].js',
      chunkFileNames: '[name]-[hash].js',
      minify: true,
    },
    logLevel: 'warn',
  })
  const sheets = [
    join(root, 'node_modules', 'uplot', 'dist', 'uPlot.min.css'),
    ...STYLES.map((name) => join(source, 'style', `${name}.css`)),
  ]
  const names = {
    script: output.find((chunk) => chunk.isEntry).fileName,
    style: writeHashed(outdir, 'console', 'css', sheets.map(textOf).join('\n')),
    icon: writeHashed(outdir, 'icon', 'svg', textOf(join(source, 'icon.svg'))),
  }
  const page = textOf(join(source, 'index.html')).replace(/%(script|style|icon)%/g, (_, name) => names[name])
  writeFileSync(join(outdir, 'licenses.txt'), licenses(output.flatMap((chunk) => chunk.moduleIds ?? [])))
  writeFileSync(join(outdir, 'index.html'), page)
}

function textOf(path) {
  return readFileSync(path, 'utf8')
}

function writeHashed(outdir, name, ending, text) {
  const file = `${name}-${createHash('sha256').update(text).digest('hex').slice(0, 8)}.${ending}`
  writeFileSync(join(outdir, file), text)
  return file
}

/** The licenses of the packages that `modules` belong to. A missing license fails the build. */
export function licenses(modules) {
  const inPackage = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/
  const folders = new Set(modules.flatMap((path) => inPackage.exec(path.replaceAll('\\', '/')) ?? []))
  const texts = [...folders].sort().map((folder) => {
    const { name, version, license, author } = JSON.parse(textOf(join(folder, 'package.json')))
    const file = readdirSync(folder).find((one) => /^licen[cs]e/i.test(one))
    if (file === undefined && license && typeof author === 'string')
      return `${name} ${version}\n\nBy ${author}, under the ${license} license.\n`
    if (file === undefined) throw new Error(`${name} is bundled but has no license file`)
    return `${name} ${version}\n\n${textOf(join(folder, file)).trim()}\n`
  })
  return texts.join(`\n${'-'.repeat(80)}\n\n`)
}
