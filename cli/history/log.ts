// `frontdesk log KIND/NAME` lists an object's changes, newest first, with the revision, time,
// author and changed fields.
import { changedFields, type ChangedField } from '../../apiserver/apimachinery/json/diff.js';
import { describeField } from '../output/field-diff.js';
import { fitted } from '../commands/inspect-format.js';
import { paint } from '../output/colors.js';
import { printable } from '../output/sanitize.js';
import { shownName } from '../client/rest-mapper.js';
import { readWantedObject } from '../client/resource-args.js';
import { changesOf, type Beginning, type Change } from './changes.js';
import { lastWriterOf, type KubernetesObject } from './managers.js';
import { localTime } from './local-time.js';

const fieldsMax = 100;

export async function log(argv: readonly string[]): Promise<number> {
  const wanted = await readWantedObject('log', argv);
  const { client, resource, name, flags } = wanted;
  const { limit: count = Infinity } = flags;
  let beginning: Beginning = { oldest: 1, object: undefined };
  // Only the formatted text is retained, because objects can be large.
  let texts: string[] = [];
  let total = 0;
  for await (const change of changesOf(wanted, (told) => (beginning = told))) {
    total++;
    texts.push(textOf(change));
    if (texts.length >= 2 * count) texts = texts.slice(-count);
  }
  client.close();
  const first = beginningText(beginning);
  if (total === 0 && beginning.object === undefined)
    throw new Error(
      `there is no ${shownName(resource, name)}, and was none since revision ${beginning.oldest}`,
    );
  const all = [...(first === undefined || total >= count ? [] : [first]), ...texts.slice(-count)];
  process.stdout.write((flags.reverse === true ? all : all.reverse()).join('\n'));
  return 0;
}

const colours = {
  created: 'create',
  updated: 'update',
  'marked for deletion': 'delete',
  deleted: 'delete',
} as const;

export function textOf(change: Change): string {
  const { revision, verb, time, user, managers, before, after } = change;
  const by = user === undefined ? '' : ` by ${printable(user)}`;
  const head = `revision ${revision}  ${localTime(time)}  ${paint(colours[verb], verb)}${by}${withPrograms(managers)}\n`;
  if (before === undefined || after === undefined) return head;
  const fields = meaningful(changedFields(bare(before), bare(after), fieldsMax));
  const isSecret = after.kind === 'Secret';
  const lines = fields.map((field) => describeField(isSecret ? hidden(field) : field));
  return head + lines.map((line) => `    ${fitted(line, 4)}\n`).join('');
}

const withPrograms = (managers: readonly string[]): string =>
  managers.length === 0 ? '' : ` with ${printable(managers.join(', '))}`;

/** Describes the object at the start of the history. Returns undefined if it did not exist then. */
function beginningText({ oldest, object }: Beginning): string | undefined {
  if (object === undefined) return undefined;
  const revision = object.metadata?.resourceVersion ?? '';
  const { managers, time } = lastWriterOf(object);
  return `revision ${revision}  ${localTime(time)}  last changed${withPrograms(managers)}\n    history before revision ${oldest} is compacted\n`;
}

/** Drops managedFields and resourceVersion, which the entry's heading already reflects. */
function bare(object: KubernetesObject): object {
  const { metadata, ...rest } = object;
  const kept = { ...metadata, managedFields: undefined, resourceVersion: undefined };
  return { ...rest, metadata: kept };
}

/** Fields that change as a side effect. They are shown only if nothing else changed. */
const bookkeeping =
  /^metadata\.generation$|^metadata\.annotations(?:\["kubectl\.kubernetes\.io\/last-applied-configuration"\])?$/;

function meaningful(fields: readonly ChangedField[]): readonly ChangedField[] {
  const rest = fields.filter(({ path }) => !bookkeeping.test(path));
  return rest.length > 0 ? rest : fields;
}

/** Redacts Secret values, because others may see the terminal. */
const hidden = (field: ChangedField): ChangedField => {
  if (!/^(?:data|stringData|metadata\.annotations)\b/.test(field.path)) return field;
  const veil = (value: unknown): unknown => (value === undefined ? undefined : '***');
  return { path: field.path, before: veil(field.before), after: veil(field.after) };
};
