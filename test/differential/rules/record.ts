// Records the answers of the kube-apiserver in KUBE_BIN_DIR to the topics that are new or changed.
// A history is recorded if it is new, or if the argument, a pattern, matches its title.
import assert from 'node:assert/strict';
import { withRealServer } from '../fields/servers.ts';
import {
  digestOfCases,
  digestOfTopic,
  packAnswers,
  readRecordings,
  writeRecordings,
} from './answers.ts';
import { observeRealServer } from './histories/real-server.ts';
import { histories, historiesByFile } from './histories/topics.ts';
import { observe, servers, warningsOf } from './observe.ts';
import { readTopics, topicFiles } from './topics.ts';

const methods = { create: 'POST', update: 'PUT', delete: 'DELETE' };

const senderTo =
  (api) =>
  async (verb, { resource, name, subresource, query = '', body, asTable }) => {
    const path = ['/api/v1/namespaces/default', resource, name, subresource].filter(Boolean);
    const headers = asTable ? { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' } : {};
    const send = () => api.send(methods[verb], `${path.join('/')}?${query}`, body, { headers });
    let response = await send();
    // No topic has two Services, but the server can keep the address of one that was deleted.
    if (response.text.includes('provided IP is already allocated')) {
      await api.delete('/apis/networking.k8s.io/v1/ipaddresses');
      response = await send();
    }
    return { code: response.code, body: response.json, warnings: warningsOf(response) };
  };

async function record(api, file, topic) {
  const answers = [];
  for await (const { lines } of observe(topic, senderTo(api))) answers.push(lines);
  save(file, topic, digestOfTopic(topic), answers);
}

function save(file, topic, digest, answers) {
  const recordings = readRecordings(file);
  recordings[topic.title] = { digest, ...packAnswers(answers) };
  const topics = historiesByFile[file] ?? readTopics(file);
  const current = topics.map(({ title }) => [title, recordings[title]]);
  writeRecordings(file, Object.fromEntries(current));
  const accepted = answers.filter((lines) => lines.some((line) => line.startsWith('code 2')));
  console.log(`${file}: ${topic.title}: ${accepted.length} of ${answers.length} accepted`);
}

const outdated = topicFiles.flatMap((file) => {
  const recordings = readRecordings(file);
  return readTopics(file)
    .filter((topic) => recordings[topic.title]?.digest !== digestOfTopic(topic))
    .map((topic) => ({ file, topic }));
});

for (const [server, { serviceIpRanges, allowPrivileged, gates }] of Object.entries(servers)) {
  const pending = outdated.filter(({ topic }) => topic.server === server);
  if (pending.length === 0) continue;
  const flags = {
    'service-cluster-ip-range': serviceIpRanges.join(),
    'allow-privileged': allowPrivileged,
    'feature-gates': gates.map((gate) => `${gate}=true`).join(),
    // These plugins would change or reject a Pod before its rules see it.
    'disable-admission-plugins': 'ServiceAccount,Priority,DefaultTolerationSeconds,RuntimeClass',
  };
  await withRealServer(async (api, release) => {
    assert.equal(release, '1.34');
    for (const { file, topic } of pending) await record(api, file, topic);
  }, flags);
}

const pattern = new RegExp(process.argv[2] ?? '^$');
for (const topic of histories) {
  if (topic.title in readRecordings(topic.file) && !pattern.test(topic.title)) continue;
  const cases = await observeRealServer(topic);
  save(
    topic.file,
    topic,
    digestOfCases(cases),
    cases.map(({ lines }) => lines),
  );
}
