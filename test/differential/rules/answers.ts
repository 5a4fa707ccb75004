// The format of the recorded answers. A topic's recording has each line once, under the numbers of
// the cases whose answers contain it, such as `cases 0-2 7`. `minor` is the release that answered,
// as which frontdesk replays the topic.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { directory, generateGroups } from './topics.ts';

export const digestOf = (text) => createHash('sha256').update(text).digest('hex').slice(0, 8);

/** Changes whenever the topic's requests do. */
export const digestOfTopic = (topic) =>
  digestOf(JSON.stringify([topic.request, topic.server, topic.asTable, generateGroups(topic)]));

export const digestOfCases = (cases) =>
  digestOf(cases.map(({ input, context }) => [input, context]).join());

const pathOf = (file) => new URL(`answers/${file}.json`, directory);

export const readRecordings = (file) =>
  existsSync(pathOf(file)) ? JSON.parse(readFileSync(pathOf(file), 'utf8')) : {};

export function writeRecordings(file, recordings) {
  writeFileSync(pathOf(file), `${JSON.stringify(recordings, undefined, 1)}\n`);
}

export function packAnswers(answers) {
  const rangesByLine = new Map(answers.flat().map((line) => [line, []]));
  for (const [index, lines] of answers.entries())
    for (const line of lines) {
      const ranges = rangesByLine.get(line);
      if (ranges.at(-1)?.at(-1) === index - 1) ranges.at(-1)[1] = index;
      else ranges.push([index]);
    }
  const packed = {};
  for (const [line, ranges] of rangesByLine) {
    const key = `cases ${ranges.map((range) => range.join('-')).join(' ')}`;
    packed[key] = key in packed ? [packed[key], line].flat() : line;
  }
  return packed;
}

export function unpackAnswers(packed) {
  const answers = [];
  for (const [key, lines] of Object.entries(packed))
    for (const [, first, last = first] of key.matchAll(/(\d+)(?:-(\d+))?/g))
      for (let index = Number(first); index <= Number(last); index++)
        answers[index] = (answers[index] ?? []).concat(lines);
  return answers;
}
