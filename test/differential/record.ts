// Sends the cases to a real kube-apiserver through `kubectl proxy` and records its responses in
// answers.json:
//
//   kubectl proxy --port=8001 &
//   node dist/test/differential/record.js http://127.0.0.1:8001
import { writeFileSync } from 'node:fs';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import { normalizeResponse } from './normalize-response.js';
import { allCases, type Get } from './cases.js';

const [, , proxy = 'http://127.0.0.1:8001'] = process.argv;

// Safe because these API responses are JSON objects.
const get: Get = async (path) => (await (await fetch(proxy + path)).json()) as JsonObject;

const cases = await allCases(get);
const responses: Record<string, readonly string[]> = {};
// Safe because the response is a version.Info.
const { gitVersion } = (await get('/version')) as { gitVersion: string };
for (const { name, path, body } of cases) {
  const response = await fetch(proxy + path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  // kube-apiserver panics on some cases, which leaves no response to record.
  if (text.startsWith('{'))
    // Safe because the body is a JSON object.
    responses[name] = normalizeResponse(response.status, JSON.parse(text) as JsonObject);
}
const lines = Object.entries(responses).map(
  ([name, recorded]) => `    ${JSON.stringify(name)}: ${JSON.stringify(recorded)}`,
);
const source = JSON.stringify(`kube-apiserver ${gitVersion}`);
const text = `{\n  "source": ${source},\n  "answers": {\n${lines.join(',\n')}\n  }\n}\n`;
writeFileSync(new URL('../../../test/differential/answers.json', import.meta.url), text);
process.stdout.write(`${lines.length} responses to ${cases.length} requests\n`);
