// `frontdesk completion` generates a shell completion script from the command and flag tables.
import { homedir } from 'node:os';
import { UsageError, type FlagTable } from '../../runtime/options/flag-parser.ts';
import { createLocalHost } from '../client/local-host.ts';
import { argumentsRequest } from '../command-name.ts';
import type { Command } from '../command.ts';
import { completeArgument, completeSyntax, flagWordsOf } from './complete-argument.ts';

/** The shell is blocked meanwhile. */
const lookupTimeoutMs = 5000;

interface CommandCompletions {
  readonly name: string;
  readonly summary: string;
  readonly subcommands: readonly string[];
  readonly flags: FlagTable;
  readonly namesObjects: boolean;
}

const generators: Readonly<Record<string, (entries: readonly CommandCompletions[]) => string>> = {
  bash: bashScript,
  zsh: (entries) =>
    `#compdef frontdesk\n(( $+functions[compdef] )) || { autoload -U compinit && compinit; }\nautoload -U +X bashcompinit && bashcompinit\n${bashScript(entries)}`,
  fish: fishScript,
};

export async function completion(
  commands: Readonly<Record<string, Command<unknown>>>,
  argv: readonly string[],
): Promise<number> {
  const [shell = '', extra] = argv;
  if (shell === argumentsRequest) {
    const host = { ...createLocalHost(), signal: AbortSignal.timeout(lookupTimeoutMs) };
    const line = extra ?? '';
    const fixed = await completeSyntax(commands, line);
    const words =
      fixed.length > 0 ? fixed : await completeArgument(commands, line, host, homedir());
    for (const word of words) host.stdout(`${word}\n`);
    return 0;
  }
  const generate = Object.hasOwn(generators, shell) ? generators[shell] : undefined;
  if (generate === undefined || extra !== undefined)
    throw new UsageError(`specify a shell: ${Object.keys(generators).join(', ')}`);
  const entries = Object.entries(commands).map(
    async ([name, { summary, subcommands, flags, objectArguments }]) => ({
      name,
      summary,
      subcommands: Object.keys((await subcommands?.()) ?? {}),
      flags: await flags(),
      namesObjects: objectArguments !== undefined,
    }),
  );
  process.stdout.write(generate(await Promise.all(entries)));
  return 0;
}

const flagWords = (flags: FlagTable): string => flagWordsOf(flags).join(' ');

/**
 * A first word that is a flag completes to those of the first entry, which is the default, `serve`.
 * After it, only the program can tell a command from the flag's value.
 */
function bashScript(entries: readonly CommandCompletions[]): string {
  const names = entries.map(({ name }) => name).join(' ');
  const cases = entries
    .map(({ name, subcommands, flags }) => {
      const words = subcommands.length === 0 ? '' : `words='${subcommands.join(' ')}' `;
      return `    ${name}) ${words}flags='${flagWords(flags)}' ;;`;
    })
    .join('\n');
  return `_frontdesk() {
  local now="\${COMP_WORDS[COMP_CWORD]}" words='' flags=''
  COMPREPLY=()
  if [ "$COMP_CWORD" = 1 ] && [ "\${now#-}" = "$now" ]; then
    COMPREPLY=($(compgen -W '${names} help' -- "$now"))
    return
  fi
  case "\${COMP_WORDS[1]}" in
${cases}
    help) words='${names}' ;;
    *) [ "$COMP_CWORD" = 1 ] || [ -z "$COMP_LINE" ] && flags='${flagWords(entries[0]?.flags ?? {})}' ;;
  esac
  case "$now" in
    -*) COMPREPLY=($(compgen -W "$flags" -- "$now")) ;;
    *) [ "$COMP_CWORD" = 2 ] && COMPREPLY=($(compgen -W "$words" -- "$now")) ;;
  esac
  if [ -z "\${COMPREPLY[*]}" ] && [ -n "$COMP_LINE" ]; then
    # bash replaces only the part of a word after its last : or =.
    local line="\${COMP_LINE:0:$COMP_POINT}" kept word
    case "$now" in : | =) now='' ;; esac
    kept="\${line##* }"
    kept="\${kept%"$now"}"
    for word in $(frontdesk completion ${argumentsRequest} "$line" 2>/dev/null </dev/null); do
      COMPREPLY+=("\${word#"$kept"}")
    done
  fi
  case "\${COMPREPLY[0]}" in *= | */) compopt -o nospace 2>/dev/null ;; esac
}
complete -o default -F _frontdesk frontdesk
`;
}

function fishScript(entries: readonly CommandCompletions[]): string {
  const quote = (text: string): string => `'${text.replace(/[\\']/g, '\\$&')}'`;
  const lines = entries.flatMap(({ name, summary, subcommands, flags }) => {
    const condition = `-n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c frontdesk -n __fish_use_subcommand -f -a ${name} -d ${quote(summary)}`,
      ...subcommands.map((subcommand) => `complete -c frontdesk ${condition} -f -a ${subcommand}`),
      ...Object.entries(flags).map(
        ([flag, { value, help }]) =>
          `complete -c frontdesk ${condition} -l ${flag}${value === '' ? '' : ' -r'} -d ${quote(help)}`,
      ),
    ];
  });
  const lookup = `'(frontdesk completion ${argumentsRequest} (commandline -cp) 2>/dev/null </dev/null)'`;
  const names = entries.filter(({ namesObjects }) => namesObjects).map(({ name }) => name);
  const forObjects = `complete -c frontdesk -n '__fish_seen_subcommand_from ${names.join(' ')}'`;
  lines.push(`${forObjects} -a ${lookup}`);
  for (const flag of ['-s n -l namespace', '-s o -l output'])
    lines.push(`${forObjects} ${flag} -x -a ${lookup}`);
  return `${lines.join('\n')}\n`;
}
