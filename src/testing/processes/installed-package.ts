/** Test fixture: the packed package, installed into a project without a registry. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Unpacks what `npm pack` makes of the checkout at `root`, and links its dependencies to the checkout's. */
export function installPackage(root: string, project: string): void {
  const { version, dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const modules = join(project, 'node_modules')
  const options = { cwd: project, env: withoutNpm(process.env), stdio: 'pipe' } as const
  execFileSync('npm', ['pack', '--ignore-scripts', '--offline', root], options)
  mkdirSync(join(modules, 'kvorum'), { recursive: true })
  execFileSync(
    'tar',
    ['-xzf', `kvorum-${version}.tgz`, '-C', 'node_modules/kvorum', '--strip-components=1'],
    options,
  )
  linkPackages(join(root, 'node_modules'), project, Object.keys(dependencies))
}

/** Makes packages of another node_modules directory available to the project. */
export function linkPackages(modules: string, project: string, names: readonly string[]): void {
  for (const name of names) {
    const link = join(project, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(join(modules, name), link)
  }
}

/** Removes the settings of the npm that runs this test, which a user would not have. */
export function withoutNpm(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !/^npm_/i.test(name)))
}
