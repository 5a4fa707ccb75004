// Formats sizes in bytes. Scripts may parse the output of commands, so each keeps its units.

const siUnits = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'] as const;

/** Uses SI units as etcd's tools do, with one decimal below 10: `6.6 MB`, `25 kB`. */
export function formatBytes(bytes: number): string {
  if (bytes < 10) return `${bytes} B`;
  const power = Math.min(siUnits.length - 1, Math.floor(Math.log10(bytes) / 3));
  const value = Math.floor((bytes / 1000 ** power) * 10 + 0.5) / 10;
  return `${value < 10 ? value.toFixed(1) : value.toFixed(0)} ${siUnits[power] ?? ''}`;
}

/** Uses binary units, with one decimal: `24.4 KiB`. */
export function formatBinaryBytes(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  const [divisor, unit] =
    bytes < 2 ** 20 ? [2 ** 10, 'KiB'] : bytes < 2 ** 30 ? [2 ** 20, 'MiB'] : [2 ** 30, 'GiB'];
  return `${(bytes / divisor).toFixed(1)} ${unit}`;
}
