// Formats the summary of a store's keys for `frontdesk inspect` and `frontdesk open`.
import type { KeySummary } from '../../apiserver/storage/key-summary.js';
import { printable } from '../../runtime/sanitize.js';

export function summaryText({ revision, prefixes, largest }: KeySummary): string {
  const count = prefixes.reduce((sum, it) => sum + it.count, 0);
  const bytes = prefixes.reduce((sum, it) => sum + it.bytes, 0);
  const formatRow = (keys: string, size: string, name: string): string =>
    `${keys.padStart(7)}  ${size.padStart(10)}  ${printable(name)}`;
  const lines = [
    `Revision ${revision}, ${count} ${count === 1 ? 'key' : 'keys'}, ${formatSize(bytes)}`,
    '',
    formatRow('KEYS', 'SIZE', 'PREFIX'),
    ...prefixes.map((it) => {
      const note = it.encrypted === 0 ? '' : ` (${it.encrypted} encrypted)`;
      return formatRow(String(it.count), formatSize(it.bytes), it.prefix + note);
    }),
    '',
    formatRow('', 'SIZE', 'LARGEST KEYS'),
    ...largest.map((it) => formatRow('', formatSize(it.bytes), it.key)),
  ];
  return `${lines.join('\n')}\n`;
}

function formatSize(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  const [divisor, unit] =
    bytes < 2 ** 20 ? [2 ** 10, 'KiB'] : bytes < 2 ** 30 ? [2 ** 20, 'MiB'] : [2 ** 30, 'GiB'];
  return `${(bytes / divisor).toFixed(1)} ${unit}`;
}
