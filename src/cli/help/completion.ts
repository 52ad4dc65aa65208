/**
 * Shell completion scripts for bash, zsh and fish. Each follows the typed words to a node of the command tree ('kvorum
 * cluster start') and offers its subcommands, flags and choices. Every name is quoted against expansion.
 */
import type { FlagInfo, SubcommandInfo } from './command-tree.ts'

interface CommandPath {
  readonly path: string
  readonly command: SubcommandInfo
}

type Suggestion = readonly [name: string, description: string]

export const completions = { bash: bashScript, zsh: zshScript, fish: fishScript } as const

function commandPaths(command: SubcommandInfo, path = command.name): CommandPath[] {
  return [
    { path, command },
    ...command.verbs.flatMap((child) => commandPaths(child, `${path} ${child.name}`)),
  ]
}

function wordsOf({ verbs, choices }: SubcommandInfo): Suggestion[] {
  return [
    ...verbs.map(({ name, description }): Suggestion => [name, brief(description)]),
    ...choicesOf(choices),
  ]
}

function choicesOf(choices: readonly string[]): Suggestion[] {
  return choices.map((choice) => [choice, ''])
}

function flagOffers(flags: readonly FlagInfo[]): Suggestion[] {
  return flags.flatMap(({ names, description }) =>
    names.map((name): Suggestion => [name, brief(description)]),
  )
}

/** The first sentence of a description. */
function brief(description: string): string {
  return description.replace(/\s+/g, ' ').replace(/[.;](?: .*)?$/, '')
}

/** Shell-specific syntax for the completion table. */
interface ShellDialect {
  readonly quote: (text: string) => string
  readonly offer: (offer: Suggestion) => string
  readonly branch: (key: string, lists: readonly (readonly [name: string, words: string])[]) => string
}

/** One branch per command path (subcommands, suggestions, flags), and one per 'PATH --flag' that has choices. */
function branches(root: SubcommandInfo, { quote, offer, branch }: ShellDialect): string {
  const list = (words: readonly string[]): string => words.map(quote).join(' ')
  const all = commandPaths(root).flatMap(({ path, command }) => [
    branch(path, [
      ['verbs', list(command.verbs.map(({ name }) => name))],
      ['offers', list(wordsOf(command).map(offer))],
      ['flags', list(flagOffers(command.flags).map(offer))],
      ['valued', list(command.flags.flatMap(({ names, takes_value }) => (takes_value ? names : [])))],
    ]),
    ...command.flags
      .filter(({ choices }) => choices.length > 0)
      .flatMap(({ names, choices }) =>
        names.map((name) => branch(`${path} ${name}`, [['offers', list(choicesOf(choices).map(offer))]])),
      ),
  ])
  return all.join('\n')
}

function posixQuote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`
}

/** The table lookup function, which bash and zsh share. */
function posixTable(root: SubcommandInfo, offer: ShellDialect['offer']): string {
  const branch: ShellDialect['branch'] = (key, lists) =>
    `    ${posixQuote(key)}) ${lists.map(([name, words]) => `${name}=(${words})`).join('; ')} ;;`
  return `_kvorum_at() {
  offers=() flags=()
  case $1 in
${branches(root, { quote: posixQuote, offer, branch })}
  esac
}

# Follows the words before the cursor; fails after --.
_kvorum_follow() {
  local place=${posixQuote(root.name)} flag='' word one
  local -a verbs valued
  _kvorum_at "$place"
  for word in "$@"; do
    if [[ -n $flag ]]; then
      [[ $word == '=' ]] || flag=''
      continue
    fi
    [[ $word != -- ]] || return 1
    for one in "\${valued[@]}"; do [[ $word != "$one" ]] || flag=$word; done
    for one in "\${verbs[@]}"; do [[ $word != "$one" ]] || place="$place $word"; done
    _kvorum_at "$place"
  done
  [[ -z $flag ]] || _kvorum_at "$place $flag"
}`
}

function bashScript(root: SubcommandInfo): string {
  return `# Bash completion for kvorum. Add to ~/.bashrc: source <(kvorum completion bash)
${posixTable(root, ([name]) => name)}

_kvorum() {
  local typed=\${COMP_WORDS[COMP_CWORD]} one
  local -a offers flags
  COMPREPLY=()
  _kvorum_follow "\${COMP_WORDS[@]:1:COMP_CWORD-1}" || return 0
  [[ $typed != -* ]] || offers=("\${flags[@]}")
  for one in "\${offers[@]}"; do
    [[ $one == "$typed"* ]] || continue
    printf -v one %q "$one"
    COMPREPLY+=("$one")
  done
}

complete -o default -F _kvorum kvorum`
}

function zshScript(root: SubcommandInfo): string {
  const offer = ([name, description]: Suggestion): string =>
    name.replace(/[\\:]/g, '\\$&') + (description === '' ? '' : `:${description}`)
  return `#compdef kvorum
# Zsh completion for kvorum. Add to ~/.zshrc, after compinit: source <(kvorum completion zsh)
${posixTable(root, offer)}

_kvorum() {
  local -a offers flags
  _kvorum_follow "\${(@)words[2,CURRENT-1]}" || return 1
  [[ $PREFIX != -* ]] || offers=("\${flags[@]}")
  _describe kvorum offers || _files
}

if [[ \${funcstack[1]} == _kvorum ]]; then _kvorum "$@"; else compdef _kvorum kvorum; fi`
}

function fishScript(root: SubcommandInfo): string {
  const quote = (text: string): string => `'${text.replace(/[\\']/g, '\\$&')}'`
  const branch: ShellDialect['branch'] = (key, lists) =>
    `    if test $argv[1] = ${quote(key)}; ${lists.map(([name, words]) => `set ${name} ${words}; `).join('')}end`
  return `# Fish completion for kvorum. To install it: kvorum completion fish > ~/.config/fish/completions/kvorum.fish
function __kvorum_at --no-scope-shadowing
    set offers; set flags
${branches(root, { quote, offer: (offer) => offer.join('\t'), branch })}
end

function __kvorum_offers
    set -l place ${quote(root.name)}
    set -l flag; set -l verbs; set -l valued; set -l offers; set -l flags
    __kvorum_at $place
    for word in (commandline -opc)[2..-1]
        if set -q flag[1]
            set flag
        else if test "$word" = --
            return 1
        else if contains -- $word $valued
            set flag $word
        else if contains -- $word $verbs
            set place "$place $word"
            __kvorum_at $place
        end
    end
    set -q flag[1]; and __kvorum_at "$place $flag"
    string match -q -- '-*' (commandline -ct); and set offers $flags
    set -q offers[1]; and printf '%s\\n' $offers
end

complete -c kvorum -n '__kvorum_offers >/dev/null' -f -a '(__kvorum_offers)'`
}
