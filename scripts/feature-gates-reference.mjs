// Generates the reference of the feature gates from the server's table.
import { gates } from '../apiserver/releases/gates.ts';

/** @param {number | undefined} minor */
const formatRelease = (minor) => (minor === undefined ? '' : `1.${minor}`);

/** @param {string} notice Says that the page is generated. */
export function featureGatesPage(notice) {
  const rows = [
    '| Gate | Added in | On by default from | Locked from | Removed in |',
    '| --- | --- | --- | --- | --- |',
  ];
  for (const [name, gate] of Object.entries(gates)) {
    if (gate.isImplemented === false) continue;
    const exception = gate.reverted === undefined ? '' : `, except ${formatRelease(gate.reverted)}`;
    const cells = [
      `\`${name}\``,
      formatRelease(gate.since),
      formatRelease(gate.enabled) + exception,
      formatRelease(gate.locked),
      formatRelease(gate.removed),
    ];
    rows.push(`| ${cells.join(' | ')} |`);
  }
  return [
    '# Feature gates',
    notice,
    '[`--feature-gates`](compatibility.md#feature-gates-and-api-versions) can switch these gates. ' +
      'A locked gate cannot be disabled. If "Added in" is empty, frontdesk accepts the gate from its oldest release on.',
    rows.join('\n'),
  ].join('\n\n');
}
