// Records the answers of the kube-apiserver in KUBE_BIN_DIR to cases.ts. It needs etcd on PATH.
// Run `npm run format` afterwards.
import { readFileSync, writeFileSync } from 'node:fs';
import { withRealServer } from '../../differential/fields/servers.ts';
import { cases } from './cases.ts';
import { observe } from './observe.ts';

const answersFile = new URL('answers.json', import.meta.url);
const earlier = JSON.parse(readFileSync(answersFile, 'utf8'));
const answers = {};
await withRealServer(async (api, release) => {
  await api.post('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
  for (const [title, testCase] of Object.entries(cases)) {
    const byRelease = { ...earlier[title], [release]: await observe(api, title, testCase) };
    const sorted = Object.entries(byRelease).sort(([a], [b]) => a.localeCompare(b));
    answers[title] = Object.fromEntries(sorted);
  }
});
writeFileSync(answersFile, `${JSON.stringify(answers, undefined, 2)}\n`);
