// Records the answers of the kube-apiserver in KUBE_BIN_DIR to the topics that are new or changed.
import assert from 'node:assert/strict';
import { withRealServer } from '../fields/servers.js';
import { digestOfTopic, packAnswers, readRecordings, writeRecordings } from './answers.js';
import { observe, servers } from './observe.js';
import { readTopics, topicFiles } from './topics.js';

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
    const warnings = response.headers.warning?.match(/(?<=299 - )"(\\.|[^"\\])*"/g) ?? [];
    return {
      code: response.code,
      body: response.json,
      warnings: warnings.map((warning) => JSON.parse(warning)),
    };
  };

async function record(api, file, topic) {
  const answers = [];
  for await (const { lines } of observe(topic, senderTo(api))) answers.push(lines);
  const recordings = readRecordings(file);
  recordings[topic.title] = { digest: digestOfTopic(topic), ...packAnswers(answers) };
  const current = readTopics(file).map(({ title }) => [title, recordings[title]]);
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
