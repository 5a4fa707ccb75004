// Asks a real kube-apiserver, behind `kubectl proxy`, and writes what it says to answers.json:
//
//   kubectl proxy --port=8001 &
//   node dist/test/differential/record.js http://127.0.0.1:8001
import { writeFileSync } from 'node:fs';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import { complaintsOf } from './answer.js';
import { allCases, type Get } from './cases.js';

const [, , proxy = 'http://127.0.0.1:8001'] = process.argv;

// as: every answer of an API server is an object
const get: Get = async (path) => (await (await fetch(proxy + path)).json()) as JsonObject;

const cases = await allCases(get);
const answers: Record<string, readonly string[]> = {};
const { gitVersion } = (await get('/version')) as { gitVersion: string }; // as: version.Info
for (const { name, path, body } of cases) {
  const response = await fetch(proxy + path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  // It panics at some: then there is nothing to compare with.
  if (text.startsWith('{'))
    answers[name] = complaintsOf(response.status, JSON.parse(text) as JsonObject); // as: see `get`
}
const lines = Object.entries(answers).map(
  ([name, answer]) => `    ${JSON.stringify(name)}: ${JSON.stringify(answer)}`,
);
const source = JSON.stringify(`kube-apiserver ${gitVersion}`);
const text = `{\n  "source": ${source},\n  "answers": {\n${lines.join(',\n')}\n  }\n}\n`;
writeFileSync(new URL('../../../test/differential/answers.json', import.meta.url), text);
process.stdout.write(`${lines.length} answers of ${cases.length} questions\n`);
