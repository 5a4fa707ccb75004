// `frontdesk blame KIND/NAME` prints an object as YAML, with the change that last set each line.
import { membersOf } from '../../apiserver/apimachinery/json/diff.ts';
import { toJson } from '../../apiserver/apimachinery/json/json.ts';
import { formatAtCommand } from '../../runtime/shell/shells.ts';
import { stringifyYaml } from '../../apiserver/apimachinery/yaml/writer.ts';
import { fitToLine, plainScreen } from '../output/screen.ts';
import { colorize } from '../output/colors.ts';
import { formatObjectName } from '../../client/rest-mapper.ts';
import { parseObjectArgs } from '../client/resource-args.ts';
import { readChanges } from './changes.ts';
import { localTime } from './local-time.ts';
import type { KubernetesObject } from './managers.ts';
import { updateBlame, initialBlame, type BlameEntry, type BlameNode } from './blame-index.ts';
import type { ClientHost } from '../client/host.ts';

export async function blame(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = await parseObjectArgs('blame', argv, host);
  let object: KubernetesObject | undefined;
  let node: BlameNode | undefined;
  let deletedAtRevision = 0;
  const onStart = (first: { oldest: number; object: KubernetesObject | undefined }): void => {
    object = first.object;
    node = object && initialBlame(object, Number(object.metadata?.resourceVersion));
  };
  for await (const change of readChanges(args, onStart)) {
    const { revision, before, after } = change;
    node = after && updateBlame(node, before, after, change);
    object = after;
    deletedAtRevision = revision;
  }
  args.client.close();
  if (object === undefined || node === undefined) {
    const name = formatObjectName(args.resource, args.name);
    const lastRevision = deletedAtRevision - 1;
    const advice = `was deleted in revision ${deletedAtRevision}; ${formatAtCommand(host.shell, lastRevision)} shows the state before that`;
    throw new Error(deletedAtRevision === 0 ? `there is no ${name}` : `${name} ${advice}`);
  }
  if (object.kind === 'Secret') host.protectStdout?.();
  host.stdout(formatBlame(object, node, host.screen));
  return 0;
}

const dateLength = '2026-12-23'.length;

interface Line {
  readonly text: string;
  readonly lastChange: BlameEntry;
}

/**
 * Formats the annotated object. managedFields are omitted, because the annotations derive from
 * them.
 */
export function formatBlame(
  object: KubernetesObject,
  node: BlameNode,
  screen = plainScreen,
): string {
  const toLines: ToYamlLines = (value) => stringifyYaml(toJson(value)).trimEnd().split('\n');
  const metadata = Object.entries(object.metadata ?? {}).filter(
    ([name]) => name !== 'managedFields',
  );
  const printed = { ...object, metadata: Object.fromEntries(metadata) };
  const lines = [...yamlLines(printed, node, toLines)];
  const [header = '', ...prefixes] = formatPrefixes(
    lines.map(({ lastChange }) => lastChange),
    new Date(),
  );
  const body = lines.map(({ text }, index) => {
    const prefix = prefixes[index] ?? '';
    return `${colorize('quiet', prefix, screen)}  ${fitToLine(text, prefix.length + 2, screen)}\n`;
  });
  return `${colorize('quiet', header.trimEnd(), screen)}\n${body.join('')}`;
}

/**
 * Formats a header, followed by aligned prefixes such as `12  14:05:59  kubectl-set`. Dates are
 * omitted if all are today.
 */
function formatPrefixes(entries: readonly BlameEntry[], now: Date): readonly string[] {
  const today = localTime(now.toISOString()).slice(0, dateLength);
  const times = entries.map(({ time }) => localTime(time));
  const isToday = times.every((time) => time.trim() === '' || time.startsWith(today));
  const rows = [
    { revision: 'REV', time: 'TIME', manager: 'MANAGER' },
    ...entries.map(({ isUpperBound, revision, manager }, index) => ({
      revision: `${isUpperBound ? '≤' : ''}${revision}`,
      time: times[index]?.slice(isToday ? dateLength + 1 : 0) ?? '',
      manager: manager === '' ? '-' : manager,
    })),
  ];
  const widest = (column: 'revision' | 'time' | 'manager'): number =>
    rows.reduce((width, row) => Math.max(width, row[column].length), 0);
  const [revisionWidth, timeWidth, managerWidth] = [
    widest('revision'),
    widest('time'),
    widest('manager'),
  ];
  return rows.map(
    ({ revision, time, manager }) =>
      `${revision.padStart(revisionWidth)}  ${time.padEnd(timeWidth)}  ${manager.padEnd(managerWidth)}`,
  );
}

type ToYamlLines = (value: unknown) => readonly string[];

/** Yields the lines in kubectl's YAML style: keys are sorted and lists are not indented. */
function* yamlLines(value: unknown, { members }: BlameNode, toLines: ToYamlLines): Generator<Line> {
  const parent = membersOf(value);
  if (parent === undefined) return;
  const names = [...parent.values.keys()];
  for (const name of parent.isList ? names : names.sort()) {
    const member = parent.values.get(name);
    const node = members.get(name);
    if (member === undefined || node === undefined) continue;
    const nested = membersOf(member);
    if (nested === undefined || nested.values.size === 0) {
      for (const text of toLines(parent.isList ? [member] : { [name]: member }))
        yield { text, lastChange: node.lastChange };
      continue;
    }
    if (!parent.isList) {
      // Printing the key with a dummy value gives it YAML's quoting.
      const keyLine = toLines({ [name]: 0 })
        .join('')
        .slice(0, -' 0'.length);
      yield { text: keyLine, lastChange: node.lastChange };
    }
    const isIndented = !parent.isList && !nested.isList;
    let prefix = parent.isList ? '- ' : isIndented ? '  ' : '';
    for (const { text, lastChange } of yamlLines(member, node, toLines)) {
      yield { text: prefix + text, lastChange };
      if (parent.isList) prefix = '  ';
    }
  }
}
