// `frontdesk inspect --watch` prints one line per change: time, revision, verb, key and changed
// fields. On a terminal, the line is colored and truncated to the terminal's width.
import type { ApiClient } from '../client/api-client.js';
import { changedFields, type ChangedField } from '../../apiserver/apimachinery/json/diff.js';
import type { ClientArguments } from '../client/flags.js';
import { describeField } from '../output/field-diff.js';
import {
  documentOf,
  endpoint,
  fitted,
  roomBehind,
  shownPart,
  type ShownKey,
} from './inspect-format.js';
import { paint } from '../output/colors.js';
import { printable } from '../output/sanitize.js';
import { parseOwnJson } from '../../apiserver/apimachinery/json/json.js';

type Flags = ClientArguments['flags'];

interface Change {
  readonly type: 'put' | 'delete';
  readonly revision: number;
  readonly kv: ShownKey;
  readonly before?: ShownKey;
}

type Verb = 'create' | 'update' | 'delete';

const fieldsMax = 8;

export async function followChanges(
  client: ApiClient,
  prefix: string,
  flags: Flags,
): Promise<void> {
  const query = new URLSearchParams({ prefix, watch: '1', before: '1' });
  for await (const line of client.lines({ path: `${endpoint}?${query.toString()}` })) {
    // Safe because our own endpoint produces these lines.
    const change = parseOwnJson(line) as Change | { message: string };
    if ('message' in change) throw new Error(change.message);
    const kv = shownPart(change.kv, flags);
    if (flags.output !== undefined && flags['keys-only'] !== true) {
      const { type, revision } = change;
      process.stdout.write(documentOf({ type, revision, kv }, flags.output));
    } else process.stdout.write(`${lineOf(change, kv, flags, new Date())}\n`);
  }
}

function lineOf(change: Change, kv: ShownKey, flags: Flags, now: Date): string {
  const verb = verbOf(change);
  const key = printable(kv.key);
  const head = [
    paint('quiet', now.toTimeString().slice(0, 8)),
    String(change.revision).padStart(6),
    paint(verb, verb),
    key,
  ].join('  ');
  if (verb !== 'update' || flags['keys-only'] === true) return head;
  const before = change.before === undefined ? undefined : shownPart(change.before, flags);
  const length = 8 + 2 + Math.max(6, String(change.revision).length) + 2 + 6 + 2 + key.length;
  const used = length + 2;
  return `${head}  ${fitted(describeFields(before, kv, roomBehind(used)), used)}`;
}

function verbOf({ type, kv }: Change): Verb {
  if (type === 'delete') return 'delete';
  return kv.version === 1 ? 'create' : 'update';
}

/**
 * Lists the changed fields. If they exceed `maxWidth`, paths are cut to their last segment, because
 * the old and new values matter more.
 */
export function describeFields(before: ShownKey | undefined, kv: ShownKey, room: number): string {
  if (before === undefined) return '(previous value is compacted)';
  if (kv.value === undefined || before.value === undefined) return '(not JSON)';
  const changed = changedFields(before.value, kv.value, fieldsMax + 2);
  // The annotation that apply maintains repeats the other changes.
  const others = changed.filter(({ path }) => !path.includes('/last-applied-configuration'));
  const fields = others.length > 0 ? others : changed;
  if (fields.length === 0) return '(no field changed)';
  // metadata.generation goes last, because it only reflects the other changes.
  const isCount = ({ path }: ChangedField): boolean => path === 'metadata.generation';
  const ordered = [...fields.filter((field) => !isCount(field)), ...fields.filter(isCount)];
  const rest = fields.length > fieldsMax ? ', …' : '';
  const listed = ordered.slice(0, fieldsMax);
  const text = `${listed.map(describeField).join(', ')}${rest}`;
  if (text.length <= room) return text;
  const brief = listed.map((field) => describeField({ ...field, path: lastOf(field.path) }));
  return `${brief.join(', ')}${rest}`;
}

/** Shortens `spec.containers[main].image` to `….image`. */
const lastOf = (path: string): string => path.replace(/^.+?(\.[\w-]+|\[[^\]]*\])$/, '…$1');
