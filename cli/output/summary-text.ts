// Formats the summary of a store's keys for `frontdesk inspect` and `frontdesk open`.
import { formatBinaryBytes } from '../../runtime/text/format-bytes.ts';
import type { KeySummary } from '../../apiserver/storage/key-summary.ts';
import { printable } from '../../runtime/text/sanitize.ts';

export function summaryText({ revision, prefixes, largest }: KeySummary): string {
  const count = prefixes.reduce((sum, it) => sum + it.count, 0);
  const bytes = prefixes.reduce((sum, it) => sum + it.bytes, 0);
  const formatRow = (keys: string, size: string, name: string): string =>
    `${keys.padStart(7)}  ${size.padStart(10)}  ${printable(name)}`;
  const lines = [
    `Revision ${revision}, ${count} ${count === 1 ? 'key' : 'keys'}, ${formatBinaryBytes(bytes)}`,
    '',
    formatRow('KEYS', 'SIZE', 'PREFIX'),
    ...prefixes.map((it) => {
      const note = it.encrypted === 0 ? '' : ` (${it.encrypted} encrypted)`;
      return formatRow(String(it.count), formatBinaryBytes(it.bytes), it.prefix + note);
    }),
    '',
    formatRow('', 'SIZE', 'LARGEST KEYS'),
    ...largest.map((it) => formatRow('', formatBinaryBytes(it.bytes), it.key)),
  ];
  return `${lines.join('\n')}\n`;
}
