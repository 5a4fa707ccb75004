// `frontdesk completion` generates a shell completion script from the command and flag tables.
import { UsageError } from '../../cluster/flags/config.js';
import type { FlagTable } from '../../runtime/flag-parser.js';
import type { Command } from '../command.js';

interface CommandCompletions {
  readonly name: string;
  readonly summary: string;
  readonly subcommands: readonly string[];
  readonly flags: FlagTable;
}

const generators: Readonly<Record<string, (entries: readonly CommandCompletions[]) => string>> = {
  bash: bashScript,
  zsh: (entries) =>
    `#compdef frontdesk\nautoload -U +X bashcompinit && bashcompinit\n${bashScript(entries)}`,
  fish: fishScript,
};

export async function completion(
  commands: Readonly<Record<string, Command>>,
  argv: readonly string[],
): Promise<number> {
  const [shell = '', extra] = argv;
  const generate = Object.hasOwn(generators, shell) ? generators[shell] : undefined;
  if (generate === undefined || extra !== undefined)
    throw new UsageError(`specify a shell: ${Object.keys(generators).join(', ')}`);
  const entries = Object.entries(commands).map(async ([name, { summary, subcommands, flags }]) => ({
    name,
    summary,
    subcommands: Object.keys((await subcommands?.()) ?? {}),
    flags: await flags(),
  }));
  process.stdout.write(generate(await Promise.all(entries)));
  return 0;
}

/** A flag that takes a value completes with `=`, after which bash offers file names. */
const flagWords = (flags: FlagTable): string =>
  Object.entries(flags)
    .map(([name, { value }]) => `--${name}${value === '' ? '' : '='}`)
    .join(' ');

/**
 * A line without a command completes the flags of the first entry, which is the default, `serve`.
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
    *) flags='${flagWords(entries[0]?.flags ?? {})}' ;;
  esac
  case "$now" in
    -*) COMPREPLY=($(compgen -W "$flags" -- "$now")) ;;
    *) [ "$COMP_CWORD" = 2 ] && COMPREPLY=($(compgen -W "$words" -- "$now")) ;;
  esac
  case "\${COMPREPLY[0]}" in *=) compopt -o nospace 2>/dev/null ;; esac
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
  return `${lines.join('\n')}\n`;
}
