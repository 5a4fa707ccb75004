// Compares frontdesk's responses with those recorded from kube-apiserver (answers.json). When run
// as a script, it prints every difference and writes the names of the cases that differ only in
// their messages to known-message-differences.json:
//
//   node dist/test/differential/compare.js
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ApiClient } from '../support/api-client.js';
import { ServerProcess } from '../support/server-process.js';
import { normalizeResponse } from './normalize-response.js';
import { allCases, type Case } from './cases.js';

const dataDir = new URL('../../../test/differential/', import.meta.url);
const read = (name: string): unknown => JSON.parse(readFileSync(new URL(name, dataDir), 'utf8'));

export interface Difference {
  readonly name: string;
  readonly real: readonly string[];
  readonly ours: readonly string[];
}

export const hasDifferentCode = ({ real, ours }: Difference): boolean => real[0] !== ours[0];

/**
 * Returns the names of the cases that are known to have the same status code but different
 * messages.
 */
// Safe because this script writes the file.
export const readKnownMessageDifferences = (): ReadonlySet<string> =>
  new Set(read('known-message-differences.json') as string[]);

export async function findDifferences(): Promise<Difference[]> {
  // Safe because record.ts wrote the file.
  const { answers } = read('answers.json') as {
    answers: Readonly<Record<string, readonly string[] | undefined>>;
  };
  const server = await ServerProcess.start([
    // Match the recorded server, which had no ServiceAccounts.
    '--disable-admission-plugins=ServiceAccount',
    '--in-memory',
    '--service-cluster-ip-range=10.96.0.0/16',
  ]);
  const client = await ApiClient.fromKubeconfig(server.url, server.kubeconfigPath);
  const found: Difference[] = [];
  const compare = async ({ name, path, body }: Case): Promise<void> => {
    const real = answers[name];
    if (real === undefined) return;
    const { code, json } = await client.post(path, body);
    const ours = normalizeResponse(code, json);
    if (real.join('\n') !== ours.join('\n')) found.push({ name, real, ours });
  };
  try {
    const cases = await allCases(async (path) => (await client.get(path)).json);
    const waiting = cases.values();
    const runWorker = async (): Promise<void> => {
      for (const testCase of waiting) await compare(testCase);
    };
    await Promise.all(Array.from({ length: 8 }, runWorker));
  } finally {
    client.close();
    await server.stop();
  }
  return found.sort((a, b) => (a.name < b.name ? -1 : 1));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const found = await findDifferences();
  for (const { name, real, ours } of found)
    process.stdout.write(
      `${name}\n  real ${real.join('\n       ')}\n  ours ${ours.join('\n       ')}\n`,
    );
  const names = found.filter((difference) => !hasDifferentCode(difference)).map(({ name }) => name);
  writeFileSync(
    new URL('known-message-differences.json', dataDir),
    `${JSON.stringify(names, null, 2)}\n`,
  );
  process.stdout.write(
    `${found.length} differ, ${found.length - names.length} of them in the code\n`,
  );
}
