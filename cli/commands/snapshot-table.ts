// Formats a snapshot's status in etcdutl's four output formats.
import type { BackupStatus } from '../../store/index.js';

export type StatusFormat = 'simple' | 'table' | 'json' | 'fields';

export function describeBackup(status: BackupStatus, format: StatusFormat): string {
  const { hash, revision, totalKeys, totalBytes, version } = status;
  switch (format) {
    case 'json':
      return JSON.stringify({
        hash,
        revision,
        totalKey: totalKeys,
        totalSize: totalBytes,
        version,
      });
    case 'fields':
      return [
        `"Hash" : ${hash}`,
        `"Revision" : ${revision}`,
        `"Keys" : ${totalKeys}`,
        `"Size" : ${totalBytes}`,
        `"Version" : ${version}`,
      ].join('\n');
    case 'simple':
      return cellsOf(status).join(', ');
    case 'table':
      return formatTable(
        ['HASH', 'REVISION', 'TOTAL KEYS', 'TOTAL SIZE', 'VERSION'],
        [cellsOf(status)],
      );
  }
}

const cellsOf = (status: BackupStatus): readonly string[] => [
  status.hash.toString(16),
  String(status.revision),
  String(status.totalKeys),
  formatSize(status.totalBytes),
  status.version,
];

/** Formats rows in a box, as etcd's tools do. */
export function formatTable(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const widths = headings.map((heading, index) =>
    Math.max(heading.length, ...rows.map((cells) => (cells[index] ?? '').length)),
  );
  const border = `+${widths.map((width) => '-'.repeat(width + 2)).join('+')}+`;
  const centered = headings.map((text, index) => {
    const padding = (widths[index] ?? 0) - text.length;
    const left = Math.floor(padding / 2);
    return `${' '.repeat(left)}${text}${' '.repeat(padding - left)}`;
  });
  const rightAligned = rows.map((cells) =>
    cells.map((text, index) => text.padStart(widths[index] ?? 0)),
  );
  const formatRow = (texts: readonly string[]): string => `| ${texts.join(' | ')} |`;
  return [border, formatRow(centered), border, ...rightAligned.map(formatRow), border].join('\n');
}

const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'] as const;

/** Formats a size in SI units, with one decimal below 10: `6.6 MB`, `25 kB`. */
export function formatSize(bytes: number): string {
  if (bytes < 10) return `${bytes} B`;
  const power = Math.min(units.length - 1, Math.floor(Math.log10(bytes) / 3));
  const value = Math.floor((bytes / 1000 ** power) * 10 + 0.5) / 10;
  return `${value < 10 ? value.toFixed(1) : value.toFixed(0)} ${units[power] ?? ''}`;
}
