// Runs the topics on the kube-apiserver in KUBE_BIN_DIR and on frontdesk as its release, and prints
// the differences. The optional argument is a pattern for the files and titles.
import { collectRealAnswers, readRealMinor } from './real-answers.ts';
import { findDifferences } from './replay.ts';
import { readTopics, topicFiles } from './topics.ts';

const pattern = new RegExp(process.argv[2] ?? '');
const nameOf = ({ file, title }) => `${file}: ${title}`;
const topics = topicFiles.flatMap(readTopics).filter((topic) => pattern.test(nameOf(topic)));

await collectRealAnswers(topics, async (topic, answers) => {
  const differences = await findDifferences(topic, answers, readRealMinor());
  for (const difference of differences) console.log(JSON.stringify(difference));
  console.log(
    `${nameOf(topic)}: ${answers.length} requests, ${differences.length} with an unlisted difference`,
  );
  if (differences.length > 0) process.exitCode = 1;
});
