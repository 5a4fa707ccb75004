// `frontdesk log KIND/NAME` lists an object's changes, newest first, with the revision, time,
// author and changed fields.
import { changedFields, type ChangedField } from '../../apiserver/apimachinery/json/diff.ts';
import { describeField } from '../output/field-diff.ts';
import { fitToLine, plainScreen } from '../output/screen.ts';
import { colorize } from '../output/colors.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { formatObjectName } from '../../client/rest-mapper.ts';
import { parseObjectArgs } from '../client/resource-args.ts';
import { readChanges, type HistoryStart, type Change } from './changes.ts';
import { lastWriterOf, type KubernetesObject } from './managers.ts';
import { localTime } from './local-time.ts';
import type { ClientHost } from '../client/host.ts';

const maxFields = 100;

export async function log(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = await parseObjectArgs('log', argv, host);
  const { client, resource, name, flags } = args;
  const { limit = Infinity } = flags;
  let historyStart: HistoryStart = { oldest: 1, object: undefined };
  // Only the formatted text is retained, because objects can be large.
  let texts: string[] = [];
  let total = 0;
  for await (const change of readChanges(args, (start) => (historyStart = start))) {
    total++;
    texts.push(formatLogEntry(change, host.screen));
    // Trimming at twice the limit avoids copying the array for every change.
    if (texts.length >= 2 * limit) texts = texts.slice(-limit);
  }
  client.close();
  const startEntry = formatHistoryStart(historyStart);
  if (total === 0 && historyStart.object === undefined)
    throw new Error(
      `there is no ${formatObjectName(resource, name)}, and was none since revision ${historyStart.oldest}`,
    );
  const entries = [
    ...(startEntry === undefined || total >= limit ? [] : [startEntry]),
    ...texts.slice(-limit),
  ];
  host.stdout((flags.reverse === true ? entries : entries.reverse()).join('\n'));
  return 0;
}

const colors = {
  created: 'create',
  updated: 'update',
  'marked for deletion': 'delete',
  deleted: 'delete',
} as const;

export function formatLogEntry(change: Change, screen = plainScreen): string {
  const { revision, verb, time, user, managers, before, after } = change;
  const userSuffix = user === undefined ? '' : ` by ${printable(user)}`;
  const heading = `revision ${revision}  ${localTime(time)}  ${colorize(colors[verb], verb, screen)}${userSuffix}${formatManagers(managers)}\n`;
  if (before === undefined || after === undefined) return heading;
  const fields = withoutBookkeeping(
    changedFields(withoutWriteMetadata(before), withoutWriteMetadata(after), maxFields),
  );
  const isSecret = after.kind === 'Secret';
  const lines = fields.map((field) => describeField(isSecret ? redact(field) : field));
  return heading + lines.map((line) => `    ${fitToLine(line, 4, screen)}\n`).join('');
}

const formatManagers = (managers: readonly string[]): string =>
  managers.length === 0 ? '' : ` with ${printable(managers.join(', '))}`;

/** Describes the object at the start of the history. Returns undefined if it did not exist then. */
function formatHistoryStart({ oldest, object }: HistoryStart): string | undefined {
  if (object === undefined) return undefined;
  const revision = object.metadata?.resourceVersion ?? '';
  const { managers, time } = lastWriterOf(object);
  return `revision ${revision}  ${localTime(time)}  last changed${formatManagers(managers)}\n    history before revision ${oldest} is compacted\n`;
}

/** Drops managedFields and resourceVersion, which the entry's heading already reflects. */
function withoutWriteMetadata(object: KubernetesObject): object {
  const { metadata, ...rest } = object;
  const retained = { ...metadata, managedFields: undefined, resourceVersion: undefined };
  return { ...rest, metadata: retained };
}

/** Fields that change as a side effect. They are shown only if nothing else changed. */
const serverManagedPath =
  /^metadata\.generation$|^metadata\.annotations(?:\["kubectl\.kubernetes\.io\/last-applied-configuration"\])?$/;

function withoutBookkeeping(fields: readonly ChangedField[]): readonly ChangedField[] {
  const significant = fields.filter(({ path }) => !serverManagedPath.test(path));
  return significant.length > 0 ? significant : fields;
}

/** Redacts Secret values, because others may see the terminal. */
const redact = (field: ChangedField): ChangedField => {
  if (!/^(?:data|stringData|metadata\.annotations)\b/.test(field.path)) return field;
  const mask = (value: unknown): unknown => (value === undefined ? undefined : '***');
  return { path: field.path, before: mask(field.before), after: mask(field.after) };
};
