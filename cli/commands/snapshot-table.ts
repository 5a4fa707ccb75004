// Formats a snapshot's status in etcdutl's four output formats.
import { measureColumns } from '../../runtime/text/columns.ts';
import { formatBytes } from '../../runtime/text/format-bytes.ts';
import type { BackupStatus } from '../../store/index.ts';

export type StatusFormat = 'simple' | 'table' | 'json' | 'fields';

export function describeBackup(status: BackupStatus, format: StatusFormat): string {
  const { hash, revision, totalKeys, totalBytes, version, recoveryKeyId } = status;
  switch (format) {
    case 'json':
      return JSON.stringify({
        hash,
        revision,
        totalKey: totalKeys,
        totalSize: totalBytes,
        version,
        recoveryKeyId,
      });
    case 'fields':
      return [
        `"Hash" : ${hash}`,
        `"Revision" : ${revision}`,
        `"Keys" : ${totalKeys}`,
        `"Size" : ${totalBytes}`,
        `"Version" : ${version}`,
        ...(recoveryKeyId === undefined
          ? []
          : [`"RecoveryKeyID" : ${JSON.stringify(recoveryKeyId)}`]),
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
  formatBytes(status.totalBytes),
  status.version,
];

/** Formats rows in a box, as etcd's tools do. */
export function formatTable(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const widths = measureColumns([headings, ...rows]);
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
