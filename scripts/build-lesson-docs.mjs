// Generates docs/lessons/ from the console's lessons (`npm run docs`). With --check it writes
// nothing and exits with 1 if a page is out of date.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { challenges } from '../console/lessons/challenges/challenges.ts';
import { experimentTitles } from '../console/lessons/experiment-titles.ts';
import { secondTerminalHint } from '../console/lessons/lesson.ts';
import {
  lessonAfter,
  lessonFragment,
  lessons,
  lessonsBySubject,
  numberOf,
  slugOf,
} from '../console/lessons/lessons.ts';
import { formatPage } from './format-page.mjs';
import { glossary } from './lesson-glossary.mjs';
import { fromRoot } from './project.mjs';

/** @import { Lesson } from '../console/lessons/lesson.ts' */

const directory = fromRoot('docs/lessons');

/** Returns a name such as `1-what-is-stored.md`. */
const fileNameOf = (/** @type {Lesson} */ lesson) => `${numberOf(lesson)}-${slugOf(lesson)}.md`;

/** @param {Lesson} lesson */
const linkTo = (lesson) => `[${lesson.title}](${fileNameOf(lesson)})`;

/** @param {string} command */
const codeBlock = (command) => `\`\`\`sh\n${command}\n\`\`\``;

/** @param {Lesson} lesson */
function formatLesson(lesson) {
  const { title, minutes, goal, introduction, steps, recap, realCluster, cleanup } = lesson;
  const next = lessonAfter(lesson);
  return [
    `# ${title}`,
    `${minutes} minutes. [How to start](README.md) · [Glossary](glossary.md)`,
    `In the [playground](../guides/use-the-console.md#use-the-playground): \`${lessonFragment(lesson)}\``,
    `**Goal:** ${goal}`,
    introduction,
    '## Steps',
    ...steps.flatMap(({ instruction, prediction, command, explanation, etcdctl, keepsRunning }) => [
      keepsRunning ? `${instruction} ${secondTerminalHint}` : instruction,
      ...(prediction
        ? [
            `**Predict:** ${prediction.question}`,
            prediction.choices.map((choice) => `- ${choice}`).join('\n'),
          ]
        : []),
      codeBlock(command),
      ...(prediction
        ? [
            '<details><summary>Answer</summary>',
            `${prediction.choices[prediction.answer] ?? ''} ${explanation}`,
            '</details>',
          ]
        : [explanation]),
      ...(etcdctl ? [etcdctl.purpose, codeBlock(etcdctl.command)] : []),
    ]),
    '## Recap',
    recap,
    `**In a real cluster:** ${realCluster}`,
    ...(lesson.experiments
      ? [
          '**Stop time in the [Raft lab](../guides/use-the-console.md#use-the-raft-lab):**',
          lesson.experiments
            .map((name) => `- ${experimentTitles[name]}: \`#lab=${name}\``)
            .join('\n'),
        ]
      : []),
    ...(cleanup === undefined ? [] : ['To delete what this lesson created:', codeBlock(cleanup)]),
    next === undefined
      ? 'Next: the [challenges](README.md#challenges)'
      : `Next lesson: ${linkTo(next)}`,
  ].join('\n\n');
}

const overview = [
  '# Lessons',
  'Learn how a Kubernetes cluster is stored by running commands against one. You need no knowledge of etcd.',
  'Start a local cluster and open the URL that it prints:',
  codeBlock('frontdesk learn'),
  'In a clone of this repository, run `npm run learn` instead. Paste the other lines that it prints into a second terminal, and run the commands of the lessons there. In any other terminal, kubectl acts on your own cluster. If you have no kubectl, type `frontdesk` in its place.',
  ...Object.entries(lessonsBySubject).flatMap(([subject, group]) => [
    `${subject}:`,
    group.map((lesson) => `- ${linkTo(lesson)}`).join('\n'),
  ]),
  'The console has the same lessons under *Lessons*, where it detects most steps. Confirm the others with *I have typed it*; the playground recognizes their commands. If the cluster is not as a step needs it, the page says what differs. *Set this step up* then cleans up and repeats the earlier steps, and *Skip* runs the step without its explanation. A lesson counts as done if you skip fewer than half of its steps. The [glossary](glossary.md) defines the terms that the lessons introduce.',
  '## Challenges',
  'A challenge sets up a situation and states a goal, and you choose the commands. Open one under *Lessons*, or append `#challenge=NUMBER` to the address of the console or the playground. The page has hints and a solution.',
  challenges.map(({ title }, i) => `${i + 1}. ${title}: \`#challenge=${i + 1}\``).join('\n'),
  '`frontdesk learn challenge NUMBER` sets one up or resets it. It heals all members, replaces the objects that the challenge names, and can compact the history, lower the quota, kill a member, or overwrite files named `challenge-*` in the working directory. *Check*, or `frontdesk learn check`, looks at the cluster and its requests, so any correct solution counts.',
].join('\n\n');

const glossaryPage = [
  '# Glossary',
  'The [lessons](README.md) use these terms as the Kubernetes and etcd documentation does.',
  ...Object.entries(glossary).flatMap(([topic, terms]) => [
    `## ${topic}`,
    [
      '| Term | Meaning |',
      '| --- | --- |',
      ...Object.entries(terms).map(([term, meaning]) => `| ${term} | ${meaning} |`),
    ].join('\n'),
  ]),
].join('\n\n');

const pages = new Map([
  ['README.md', overview],
  ['glossary.md', glossaryPage],
]);
for (const lesson of lessons) pages.set(fileNameOf(lesson), formatLesson(lesson));

mkdirSync(directory, { recursive: true });
const isCheck = process.argv.includes('--check');
const outdated = readdirSync(directory).filter((name) => !pages.has(name));
if (!isCheck) for (const name of outdated) rmSync(join(directory, name));
for (const [name, markdown] of pages) {
  const path = join(directory, name);
  const page = await formatPage(path, markdown);
  if (!isCheck) writeFileSync(path, page);
  else if (!existsSync(path) || readFileSync(path, 'utf8') !== page) outdated.push(name);
}
if (isCheck && outdated.length > 0) {
  process.stderr.write(
    `Out of date in docs/lessons: ${outdated.join(', ')}. Run "npm run docs".\n`,
  );
  process.exitCode = 1;
}
