// Records the answers of the kube-apiserver in KUBE_BIN_DIR to the topics that are new or changed.
// A history is recorded if it is new, or if the argument, a pattern, matches its title.
import assert from 'node:assert/strict';
import { defaultMinor } from '../../../apiserver/releases/release.ts';
import {
  digestOfCases,
  digestOfTopic,
  packAnswers,
  readRecordings,
  writeRecordings,
} from './answers.ts';
import { observeRealServer } from './histories/real-server.ts';
import { histories, historiesByFile } from './histories/topics.ts';
import { collectRealAnswers, readRealMinor } from './real-answers.ts';
import { readTopics, topicFiles } from './topics.ts';

const reference = `1.${defaultMinor}`;
assert.equal(`1.${readRealMinor()}`, reference, `the recordings must be those of ${reference}`);

function save(topic, digest, answers) {
  const { file } = topic;
  const recordings = readRecordings(file);
  recordings[topic.title] = { digest, minor: defaultMinor, ...packAnswers(answers) };
  const topics = historiesByFile[file] ?? readTopics(file);
  const current = topics.map(({ title }) => [title, recordings[title]]);
  writeRecordings(file, Object.fromEntries(current));
  const accepted = answers.filter((lines) => lines.some((line) => line.startsWith('code 2')));
  console.log(`${file}: ${topic.title}: ${accepted.length} of ${answers.length} accepted`);
}

const outdated = topicFiles.flatMap((file) => {
  const recordings = readRecordings(file);
  return readTopics(file).filter(
    (topic) => recordings[topic.title]?.digest !== digestOfTopic(topic),
  );
});

await collectRealAnswers(outdated, (topic, answers) => save(topic, digestOfTopic(topic), answers));

const pattern = new RegExp(process.argv[2] ?? '^$');
for (const topic of histories) {
  if (topic.title in readRecordings(topic.file) && !pattern.test(topic.title)) continue;
  const cases = await observeRealServer(topic);
  save(
    topic,
    digestOfCases(cases),
    cases.map(({ lines }) => lines),
  );
}
