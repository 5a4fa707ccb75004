// A challenge in the lesson drawer: its goal, its setup command, the check, hints and a solution.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Challenge, ChallengeResult } from '../../lessons/challenges/challenge.ts';
import { challenges } from '../../lessons/challenges/challenges.ts';
import { embedder } from '../state/embedder.tsx';
import type { LessonsState } from '../state/lessons.tsx';
import { server } from '../state/server-connection.tsx';
import { LessonCommand } from './lesson-command.tsx';
import { markdown, withInlineCode } from './lesson-step.tsx';

interface ChallengeProps {
  readonly lessons: LessonsState;
  readonly challenge: Challenge;
}

/** What is shown below the buttons. There is space for one of these at a time. */
type Feedback =
  | ChallengeResult
  | { readonly type: 'none' | 'checking' | 'solution' }
  | { readonly type: 'hints'; readonly count: number }
  | { readonly type: 'error'; readonly message: string };

const describeLessons = ({ lessons }: Challenge): string =>
  lessons.map(({ title }) => `“${title}”`).join(' and ');

async function requestCheck(number: number): Promise<Feedback> {
  const response = await server.fetch(`challenge?number=${number}`).catch(() => undefined);
  if (response === undefined) return { type: 'error', message: 'the server is not responding' };
  // Safe because the server shares this type, and its errors have a `message`.
  if (response.ok) return (await response.json()) as ChallengeResult;
  return { type: 'error', ...((await response.json()) as { message: string }) };
}

export function ChallengeView({ lessons, challenge }: ChallengeProps) {
  const number = challenges.indexOf(challenge) + 1;
  const [feedback, setFeedback] = useState<Feedback>({ type: 'none' });
  const hintCount = useRef(1);
  const feedbackArea = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (feedback.type !== 'none') feedbackArea.current?.scrollIntoView({ block: 'nearest' });
  }, [feedback]);
  const check = async (): Promise<void> => {
    setFeedback({ type: 'checking' });
    const result = await requestCheck(number);
    setFeedback(result);
    if (result.type === 'solved') lessons.markSolved(challenge);
  };
  const showSolution = (): void => {
    setFeedback({ type: 'solution' });
  };
  const prepareSetup = (): void => {
    setFeedback({ type: 'none' });
    // The setup would otherwise wait behind a watch that the learner left running.
    embedder.value?.interrupt('first');
  };
  const showsHints = feedback.type === 'hints';
  const showsAllHints = showsHints && hintCount.current >= challenge.hints.length;
  const showHints = (): void => {
    if (showsHints) hintCount.current++;
    setFeedback({ type: 'hints', count: hintCount.current });
  };
  return (
    <>
      <Task {...challenge} />
      <LessonCommand
        text={`frontdesk learn challenge ${number}`}
        terminal={challenge.counter ? 'second' : 'first'}
        runLabels={['Set up', 'Reset challenge']}
        onRun={prepareSetup}
      />
      <p class="step-actions">
        <button type="button" class="check" onClick={() => void check()}>
          Check
        </button>
        <button type="button" disabled={showsAllHints} onClick={showHints}>
          {showsHints ? 'Next hint' : 'Hint'}
        </button>
        <button type="button" onClick={showSolution}>
          Show a solution
        </button>
      </p>
      <div class="feedback" data-type={feedback.type} aria-live="polite" ref={feedbackArea}>
        <FeedbackView
          key={feedback.type}
          lessons={lessons}
          challenge={challenge}
          feedback={feedback}
        />
      </div>
      <p class="note">This challenge builds on {describeLessons(challenge)}.</p>
    </>
  );
}

const Task = ({ introduction, goal }: Challenge) => (
  <>
    <p>{markdown(introduction)}</p>
    <p>
      <b>Goal:</b> {markdown(goal)}
    </p>
    <p class="note">Run this first, and again to reset. Then type your own commands.</p>
  </>
);

function FeedbackView({ lessons, challenge, feedback }: ChallengeProps & { feedback: Feedback }) {
  const command = (text: string) => (
    <LessonCommand key={text} text={lessons.commandLine(text)} terminal="first" />
  );
  switch (feedback.type) {
    case 'none':
      return null;
    case 'checking':
      return <p>Checking…</p>;
    case 'error':
      return <p class="error">Could not check: {feedback.message}.</p>;
    case 'not-set-up':
      return <p class="error">This challenge is not set up yet. Run the command above.</p>;
    case 'hints':
      return (
        <>
          {challenge.hints.slice(0, feedback.count).map((hint) => (
            <p key={hint}>{markdown(hint)}</p>
          ))}
        </>
      );
    case 'solution':
      return (
        <>
          <p class="note">These commands start from a challenge that was just set up or reset.</p>
          {challenge.solution.map(command)}
        </>
      );
    case 'unsolved':
      return (
        <>
          {feedback.requirements.map(({ text, isMet }) => (
            <p key={text} class={isMet ? 'met' : 'error'}>
              {isMet ? '✓' : '✗'} {withInlineCode(text)}
            </p>
          ))}
        </>
      );
    case 'solved':
      return (
        <>
          <p class="answer right">✓ Solved</p>
          <p>{markdown(challenge.recap)} To clean up:</p>
          {command(challenge.cleanup)}
        </>
      );
  }
}
