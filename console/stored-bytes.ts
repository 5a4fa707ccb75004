// Shows a key's values as the store holds them, for `frontdesk learn bytes` and the monitor.
import { printable } from '../runtime/text/sanitize.ts';
import { encodeUtf8 } from '../runtime/text/utf8.ts';
import { StoreError, type KeyValue } from '../store/index.ts';
import { ConsoleRequestError } from './control-commands.ts';
import type { ConsoleStore } from './stored-value.ts';

const maxRevisions = 5;
/** The start of a value has its format or its encryption prefix, and the end has its data. */
const headBytes = 26;
const tailBytes = 49;

/** As in hexdump, a dot stands for a byte that is not printable ASCII. */
export function formatValue(value: Uint8Array): string {
  const text = Buffer.from(value)
    .toString('latin1')
    .replace(/[^ -~]/g, '.');
  if (text.length <= headBytes + tailBytes) return text;
  return `${text.slice(0, headBytes)} … ${text.slice(-tailBytes)}`;
}

/** Lists the last values since the key's creation or the last compaction, oldest first. */
export async function readStoredValues(store: ConsoleStore, name: string): Promise<KeyValue[]> {
  const key = encodeUtf8(name);
  const values: KeyValue[] = [];
  let [kv] = (await store.range({ key })).kvs;
  while (kv !== undefined && values.length < maxRevisions) {
    values.unshift(kv);
    try {
      [kv] = (await store.range({ key, revision: kv.modRevision - 1 })).kvs;
    } catch (error) {
      if (error instanceof StoreError && error.code === 'compacted') break;
      throw error;
    }
  }
  return values;
}

export async function describeStoredBytes(store: ConsoleStore, name: string): Promise<string> {
  const values = await readStoredValues(store, name);
  if (values.length === 0) throw new ConsoleRequestError(`key ${printable(name)} not found`);
  return values
    .map(
      ({ modRevision, value }) =>
        `revision ${modRevision}, ${value.length} bytes:\n${formatValue(value)}`,
    )
    .join('\n');
}
