// `frontdesk blame KIND/NAME` prints an object as YAML, with the change that last set each line.
import { membersOf } from '../../apiserver/apimachinery/json/diff.js';
import { toJson } from '../../apiserver/apimachinery/json/json.js';
import { stringifyYaml } from '../../apiserver/apimachinery/yaml/writer.js';
import { fitted } from '../commands/inspect-format.js';
import { paint } from '../output/colors.js';
import { shownName } from '../client/rest-mapper.js';
import { readWantedObject } from '../client/resource-args.js';
import { changesOf } from './changes.js';
import { localTime } from './local-time.js';
import type { KubernetesObject } from './managers.js';
import { marksAfter, marksOfFirst, type Mark, type Marked } from './blame-index.js';

export async function blame(argv: readonly string[]): Promise<number> {
  const wanted = await readWantedObject('blame', argv);
  let object: KubernetesObject | undefined;
  let marked: Marked | undefined;
  let goneAt = 0;
  const begin = (first: { oldest: number; object: KubernetesObject | undefined }): void => {
    object = first.object;
    marked = object && marksOfFirst(object, Number(object.metadata?.resourceVersion));
  };
  for await (const change of changesOf(wanted, begin)) {
    const { revision, before, after } = change;
    marked = after && marksAfter(marked, before, after, change);
    object = after;
    goneAt = revision;
  }
  wanted.client.close();
  if (object === undefined || marked === undefined) {
    const name = shownName(wanted.resource, wanted.name);
    const then = goneAt - 1;
    const advice = `was deleted in revision ${goneAt}; eval "$(frontdesk at ${then})" shows the state before that`;
    throw new Error(goneAt === 0 ? `there is no ${name}` : `${name} ${advice}`);
  }
  process.stdout.write(blamed(object, marked));
  return 0;
}

const dateLength = '2026-12-23'.length;

interface Line {
  readonly text: string;
  readonly mark: Mark;
}

/**
 * Formats the annotated object. managedFields are omitted, because the annotations derive from
 * them.
 */
export function blamed(object: KubernetesObject, marked: Marked): string {
  const print: Print = (value) => stringifyYaml(toJson(value)).trimEnd().split('\n');
  const metadata = Object.entries(object.metadata ?? {}).filter(
    ([name]) => name !== 'managedFields',
  );
  const shown = { ...object, metadata: Object.fromEntries(metadata) };
  const lines = [...linesOf(shown, marked, print)];
  const heads = headsOf(
    lines.map(({ mark }) => mark),
    new Date(),
  );
  return lines
    .map(({ text }, at) => {
      const head = heads[at] ?? '';
      return `${paint('quiet', head)}  ${fitted(text, head.length + 2)}\n`;
    })
    .join('');
}

/**
 * Formats aligned prefixes such as `12  14:05:59  kubectl-set`. Dates are omitted if all are today.
 */
function headsOf(marks: readonly Mark[], now: Date): readonly string[] {
  const today = localTime(now.toISOString()).slice(0, dateLength);
  const times = marks.map(({ time }) => localTime(time));
  const isToday = times.every((time) => time.trim() === '' || time.startsWith(today));
  const revisions = marks.map(({ isBound, revision }) => `${isBound ? '≤' : ''}${revision}`);
  const managers = marks.map(({ manager }) => (manager === '' ? '-' : manager));
  const widest = (texts: readonly string[]): number =>
    texts.reduce((width, text) => Math.max(width, text.length), 0);
  const [revisionWidth, managerWidth] = [widest(revisions), widest(managers)];
  return marks.map((_mark, at) => {
    const time = times[at]?.slice(isToday ? dateLength + 1 : 0) ?? '';
    return `${revisions[at]?.padStart(revisionWidth)}  ${time}  ${managers[at]?.padEnd(managerWidth)}`;
  });
}

type Print = (value: unknown) => readonly string[];

/** Yields the lines in kubectl's YAML style: keys are sorted and lists are not indented. */
function* linesOf(value: unknown, { members }: Marked, print: Print): Generator<Line> {
  const found = membersOf(value);
  if (found === undefined) return;
  const names = [...found.values.keys()];
  for (const name of found.isList ? names : names.sort()) {
    const member = found.values.get(name);
    const marked = members.get(name);
    if (member === undefined || marked === undefined) continue;
    const inner = membersOf(member);
    if (inner === undefined || inner.values.size === 0) {
      for (const text of print(found.isList ? [member] : { [name]: member }))
        yield { text, mark: marked.mark };
      continue;
    }
    if (!found.isList) {
      yield {
        text: print({ [name]: 0 })
          .join('')
          .slice(0, -2),
        mark: marked.mark,
      };
    }
    const isDeeper = !found.isList && !inner.isList;
    let head = found.isList ? '- ' : isDeeper ? '  ' : '';
    for (const { text, mark } of linesOf(member, marked, print)) {
      yield { text: head + text, mark };
      if (found.isList) head = '  ';
    }
  }
}
