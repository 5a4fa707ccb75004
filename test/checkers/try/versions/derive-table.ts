// Derives schemas/kubernetes-versions.json from the recorded answers. An answer is `kept`, `dropped`
// or `rejected`, followed by the fields that strict validation reports as unknown.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { root } from '../../../docs/pages.js';
import { caseName, probes } from './cases.js';

export const answersFile = join(root, 'test/checkers/try/versions/answers.json');
export const tableFile = join(root, 'schemas/kubernetes-versions.json');

function answersOf(probe, answers): Record<string, string> {
  const { '1.36': current, ...older } = answers[caseName(probe, 0)];
  const isDecided = probe.in135 !== undefined || older['1.34'] === current;
  assert(isDecided, `${probe.name} differs between 1.34 and 1.36, and needs "in135"`);
  return { ...older, '1.35': probe.in135 ?? current, '1.36': current };
}

export function formatTable(answers): string {
  const releases = Object.keys(answersOf(probes[0], answers));
  const rows = probes
    .filter(({ feature }) => feature !== undefined)
    .flatMap((probe) => {
      const byRelease = answersOf(probe, answers);
      const words = { rejected: 'rejected', dropped: 'dropped', unknown: probe.feature.field };
      const lists = Object.entries(words)
        .map(([key, word]) => [
          key,
          releases.filter((at) => byRelease[at].split(' ').includes(word)),
        ])
        .filter(([, list]) => list.length > 0);
      return lists.length === 0
        ? []
        : JSON.stringify({ ...probe.feature, ...Object.fromEntries(lists) });
    });
  return `{"releases": ${JSON.stringify(releases)}, "features": [\n${rows.join(',\n')}\n]}\n`;
}
