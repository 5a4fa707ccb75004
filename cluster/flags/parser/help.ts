// Formats a flag table for --help, grouped and wrapped to the terminal width.
import type { Flag, FlagTable } from '../../../runtime/options/flag-parser.ts';
import { flagGroups, type FlagGroup } from './help-groups.ts';

/** The help of a flag that is wider than this starts on the next line. */
const helpColumn = 34;
const minWidth = 60;

const isIgnored = ({ help }: Flag<unknown>): boolean => /^accepted and not /i.test(help);
const isUnsupported = ({ help }: Flag<unknown>): boolean => /^not implemented/i.test(help);
const hasNoEffect = (flag: Flag<unknown>): boolean => isIgnored(flag) || isUnsupported(flag);

export function describeFlags(table: FlagTable, width: number): string {
  return Object.entries(table)
    .map(([name, flag]) => describeFlag(name, flag, width))
    .join('\n');
}

/** Formats each group under its heading. Ignored and unsupported flags are listed by name only. */
export function describeGroups(
  table: FlagTable,
  width: number,
  groups: readonly FlagGroup[] = flagGroups,
): string {
  const sections = groupsOf(table, groups).map(
    ({ title, flags }) => `${title}:\n${describeFlags(flags, width)}`,
  );
  const listNames = (title: string, predicate: (flag: Flag<unknown>) => boolean): string[] => {
    const flags = Object.entries(table).filter(([, flag]) => predicate(flag));
    const names = flags.map(([name]) => `--${name}`).join(', ');
    return flags.length === 0 ? [] : [`${title}:\n  ${wrap(names, width - 2).join('\n  ')}`];
  };
  return [
    ...sections,
    ...listNames('Accepted for compatibility and ignored', isIgnored),
    ...listNames('Not implemented (rejected if set)', isUnsupported),
  ].join('\n\n');
}

interface HelpSection {
  readonly title: string;
  readonly flags: FlagTable;
}

/** Groups the flags, leaving out those that are ignored or unsupported. */
export function groupsOf(
  table: FlagTable,
  groups: readonly FlagGroup[] = flagGroups,
): readonly HelpSection[] {
  const ungrouped = new Map(Object.entries(table).filter(([, flag]) => !hasNoEffect(flag)));
  const takeSection = (title: string, predicate: (name: string) => boolean): HelpSection => {
    const flags = [...ungrouped].filter(([name]) => predicate(name));
    for (const [name] of flags) ungrouped.delete(name);
    return { title, flags: Object.fromEntries(flags) };
  };
  const sections = groups.map(({ title, names }) => {
    const group = takeSection(title, (name) =>
      names.some((pattern) => matchesPattern(name, pattern)),
    );
    const rank = (name: string): number =>
      names.findIndex((pattern) => matchesPattern(name, pattern));
    const flags = Object.entries(group.flags).sort(([a], [b]) => rank(a) - rank(b));
    return { title, flags: Object.fromEntries(flags) };
  });
  return [...sections, takeSection('Other', () => true)].filter(
    ({ flags }) => Object.keys(flags).length > 0,
  );
}

/** A trailing `*`, as in `peer-*`, matches any suffix. */
const matchesPattern = (name: string, pattern: string): boolean =>
  pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;

function describeFlag(name: string, flag: Flag<unknown>, width: number): string {
  const { shorthand, value, default: defaultValue = '', help } = flag;
  const short = shorthand === undefined ? '' : `-${shorthand}, `;
  const synopsis = `  ${short}--${name}${value === '' ? '' : ` ${value}`}`;
  // A flag that takes no value is assumed to be off, unless its help says otherwise.
  const hasDefault = value === '' ? defaultValue === 'true' : defaultValue !== '';
  const shownDefault = defaultValue.startsWith('default') ? `"${defaultValue}"` : defaultValue;
  const text = hasDefault ? `${help} (default ${shownDefault})` : help;
  const lines = wrap(text, Math.max(width, minWidth) - helpColumn);
  const [first = '', ...otherLines] = lines.map((line) => `${' '.repeat(helpColumn)}${line}`);
  const firstLines =
    synopsis.length + 2 <= helpColumn
      ? [`${synopsis.padEnd(helpColumn)}${first.trimStart()}`]
      : [synopsis, first];
  return [...firstLines, ...otherLines].join('\n');
}

export function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line];
}
