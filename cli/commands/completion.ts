// `frontdesk completion` generates a shell completion script from the command and flag tables.
import { UsageError } from '../../apiserver/flags/config.js';
import type { FlagTable } from '../../apiserver/flags/parser/parse.js';

/** The part of a `Command` that completion needs. */
interface Completable {
  readonly does: string;
  readonly flags: () => Promise<FlagTable>;
  readonly verbs?: () => Promise<Readonly<Record<string, FlagTable>>>;
}

interface Completed {
  readonly name: string;
  readonly does: string;
  readonly verbs: readonly string[];
  readonly flags: FlagTable;
}

const writers: Readonly<Record<string, (rows: readonly Completed[]) => string>> = {
  bash: bashScript,
  zsh: (rows) =>
    `#compdef frontdesk\nautoload -U +X bashcompinit && bashcompinit\n${bashScript(rows)}`,
  fish: fishScript,
};

export async function completion(
  commands: Readonly<Record<string, Completable>>,
  argv: readonly string[],
): Promise<number> {
  const [shell = '', extra] = argv;
  const write = Object.hasOwn(writers, shell) ? writers[shell] : undefined;
  if (write === undefined || extra !== undefined)
    throw new UsageError(`specify a shell: ${Object.keys(writers).join(', ')}`);
  const rows = Object.entries(commands).map(async ([name, { does, verbs, flags }]) => ({
    name,
    does,
    verbs: Object.keys((await verbs?.()) ?? {}),
    flags: await flags(),
  }));
  process.stdout.write(write(await Promise.all(rows)));
  return 0;
}

/** A flag that takes a value completes with `=`, after which bash offers file names. */
const flagWords = (flags: FlagTable): string =>
  Object.entries(flags)
    .map(([name, { value }]) => `--${name}${value === '' ? '' : '='}`)
    .join(' ');

function bashScript(rows: readonly Completed[]): string {
  const names = rows.map(({ name }) => name).join(' ');
  const cases = rows
    .map(({ name, verbs, flags }) => {
      const words = verbs.length === 0 ? '' : `words='${verbs.join(' ')}' `;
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
    *) flags='${flagWords(rows[0]?.flags ?? {})}' ;;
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

function fishScript(rows: readonly Completed[]): string {
  const quoted = (text: string): string => `'${text.replace(/[\\']/g, '\\$&')}'`;
  const lines = rows.flatMap(({ name, does, verbs, flags }) => {
    const isHere = `-n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c frontdesk -n __fish_use_subcommand -f -a ${name} -d ${quoted(does)}`,
      ...verbs.map((verb) => `complete -c frontdesk ${isHere} -f -a ${verb}`),
      ...Object.entries(flags).map(
        ([flag, { value, help }]) =>
          `complete -c frontdesk ${isHere} -l ${flag}${value === '' ? '' : ' -r'} -d ${quoted(help)}`,
      ),
    ];
  });
  return `${lines.join('\n')}\n`;
}
