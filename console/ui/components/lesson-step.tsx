// Renders a lesson step: its explanation, its command, and an optional button with the same effect.
import { useEffect } from 'preact/hooks';
import { secondTerminalHint, type LessonStep, type Prediction } from '../../lessons/lesson.ts';
import type { LessonProgress } from '../../lessons/progress.ts';
import { isTyped } from '../../lessons/results.ts';
import { joinCommands } from '../../lessons/set-up.ts';
import type { AppState } from '../state/app-state.tsx';
import type { LessonsState } from '../state/lessons.tsx';
import { embedder } from '../state/embedder.tsx';
import { LessonCommand } from './lesson-command.tsx';

interface CurrentStepProps {
  readonly app: AppState;
  readonly lessons: LessonsState;
  readonly step: LessonStep;
}

const setUpTitle = 'If the command fails: cleans up, and repeats the earlier steps';

export function CurrentStep({ app, lessons, step }: CurrentStepProps) {
  const { mayControl = false, canKill = false } = app.hello.value ?? {};
  const { command, prediction, keepsRunning = false } = step;
  const isEmbedded = embedder.value !== undefined;
  // The Run button does the same.
  const control = isEmbedded ? undefined : step.control;
  if (lessons.unrevealed.value.length > 0)
    return <RunningStep app={app} lessons={lessons} step={step} />;
  const choice = lessons.current.value?.choice;
  const isAsking = prediction !== undefined && choice === undefined;
  const isConfirmable = isEmbedded ? lessons.needsConfirmation : isTyped(step) && !isAsking;
  // `frontdesk learn` commands work only if that command runs the cluster. Otherwise, only the
  // button is offered.
  const showsCommand = canKill || !command.startsWith('frontdesk learn');
  if (lessons.differences.value !== '') return <BlockedStep lessons={lessons} step={step} />;
  return (
    <section aria-live="polite">
      <p>{markdown(step.instruction)}</p>
      {prediction && (
        <Question
          prediction={prediction}
          choice={choice}
          onChoose={lessons.predict.bind(lessons)}
        />
      )}
      {keepsRunning && !isEmbedded && <p>{markdown(secondTerminalHint)}</p>}
      {showsCommand && !isAsking && (
        <LessonCommand
          text={lessons.commandLine(command)}
          terminal={keepsRunning ? 'second' : 'first'}
          {...(!isTyped(step) && { onRun: () => embedder.value?.showConsole() })}
        />
      )}
      <CommandFeedback lessons={lessons} />
      {control && !mayControl && (
        <p class="error">
          This console is read-only. To enable its controls, start the server with
          --console=control.
        </p>
      )}
      <p class="step-actions">
        {control && mayControl && !isAsking && (
          <button type="button" onClick={() => void app.sendCommand(control)}>
            Run it from here
          </button>
        )}
        {isConfirmable && (
          <button type="button" onClick={lessons.confirmTyped}>
            I have typed it
          </button>
        )}
        <StepButtons lessons={lessons} />
      </p>
    </section>
  );
}

/** Says why a command that has ended has not completed the step. */
const CommandFeedback = ({ lessons }: Pick<CurrentStepProps, 'lessons'>) => (
  <>
    {lessons.lacksResult && (
      <p>
        <b>The command has ended without the expected result.</b> Set the step up, and try again.
      </p>
    )}
    {lessons.needsConfirmation && (
      <p>
        <b>Your command differs from this one.</b> If it does the same, confirm that.
      </p>
    )}
  </>
);

const StepButtons = ({ lessons }: Pick<CurrentStepProps, 'lessons'>) => (
  <>
    <button type="button" title={setUpTitle} onClick={lessons.setUp}>
      Set this step up
    </button>
    {lessons.current.value?.step !== 0 && (
      <button type="button" onClick={lessons.restart}>
        Start again
      </button>
    )}
    <button type="button" onClick={lessons.skip}>
      Skip
    </button>
  </>
);

/** Stands in for a step whose precondition does not hold. */
const BlockedStep = ({ lessons, step }: Omit<CurrentStepProps, 'app'>) => (
  <section aria-live="polite">
    <p>{markdown(step.instruction)}</p>
    <p class="error">
      This step cannot work as described. {withInlineCode(lessons.differences.value)}
    </p>
    <p class="step-actions">
      <button type="button" class="start" onClick={lessons.setUp}>
        Set this step up
      </button>
      <button type="button" onClick={lessons.skip}>
        Skip
      </button>
    </p>
  </section>
);

interface SetUpProps extends Omit<CurrentStepProps, 'step'> {
  readonly progress: LessonProgress;
}

/** Stands in for the current step while the commands of earlier steps run. */
export function SetUp({ app, lessons, progress: { setUpCommands, position } }: SetUpProps) {
  const purpose =
    position.setUp === 'last step'
      ? 'The next step needs the result of the skipped one.'
      : 'The set-up ends all faults, deletes what this lesson has created, and repeats the earlier steps.';
  const { canKill = false, mayControl = false } = app.hello.value ?? {};
  // Without `frontdesk learn`, the page sends the controls that equal that program's commands.
  const sendsControls = !canKill && mayControl;
  useEffect(() => {
    if (sendsControls && position.setUp === 'all steps')
      void app.sendCommand({ type: 'heal', member: 'all' });
  }, [app, sendsControls, position]);
  if (embedder.value !== undefined)
    return (
      <section class="running" role="status">
        <p>{purpose} Wait for the commands in the terminal…</p>
      </section>
    );
  const commands = setUpCommands.filter(
    ({ command }) => canKill || !command.startsWith('frontdesk learn'),
  );
  const controls = sendsControls ? setUpCommands.flatMap(({ control }) => control ?? []) : [];
  const finish = async (): Promise<void> => {
    for (const control of controls) await app.sendCommand(control);
    lessons.finishSetUp();
  };
  return (
    <section>
      <p>{purpose} Paste this line into your terminal. Some of its commands may print errors.</p>
      <LessonCommand text={lessons.forClient(joinCommands(commands))} />
      {commands.some(({ keepsRunning }) => keepsRunning) && (
        <p>{withInlineCode('It starts a command in the background, which `fg` brings back.')}</p>
      )}
      {controls.length > 0 && (
        <p>
          Continue then sends this to the server: {controls.map(({ type }) => type).join(', ')}.
        </p>
      )}
      <p class="step-actions">
        When it has finished:
        <button type="button" onClick={() => void finish()}>
          Continue
        </button>
      </p>
    </section>
  );
}

/** Stands in for a completed step until playback has shown it. */
const RunningStep = ({ app, lessons, step }: CurrentStepProps) => (
  <section class="running">
    <p>{markdown(step.instruction)}</p>
    <pre class="summary">▸ {lessons.commandLine(step.command)}</pre>
    <p class="step-actions">
      {app.isPlaying.value ? 'Watch the console.' : 'Playback is paused.'}
      <button type="button" onClick={app.goLive}>
        Jump to the result
      </button>
    </p>
  </section>
);

interface QuestionProps {
  readonly prediction: Prediction;
  readonly choice: number | undefined;
  readonly onChoose: (choice: number) => void;
}

export const Question = ({
  prediction: { question, choices },
  choice,
  onChoose,
}: QuestionProps) => (
  <div class="prediction" role="group" aria-label="Prediction">
    <p>
      <b>Predict:</b> {markdown(question)}
    </p>
    {choices.map((text, n) => (
      <button
        key={text}
        type="button"
        aria-pressed={n === choice}
        onClick={() => {
          onChoose(n);
        }}
      >
        {markdown(text)}
      </button>
    ))}
  </div>
);

const verdictOf = ({ answer }: Prediction, choice: number | undefined): string =>
  choice === undefined ? '' : choice === answer ? 'right' : 'wrong';

function describeAnswer({ choices, answer }: Prediction, choice: number | undefined): string {
  const correct = choices[answer] ?? '';
  if (choice === answer) return `✓ You predicted correctly: ${correct}`;
  const own = choice === undefined ? '' : `✗ You predicted: ${choices[choice] ?? ''} `;
  return `${own}The answer is: ${correct}`;
}

export const Answer = ({ prediction, choice }: Omit<QuestionProps, 'onChoose'>) => (
  <p class={`answer ${verdictOf(prediction, choice)}`}>
    {markdown(describeAnswer(prediction, choice))}
  </p>
);

interface FinishedStepProps {
  readonly lessons: LessonsState;
  readonly step: LessonStep;
  readonly isLast: boolean;
  readonly isSkipped: boolean;
}

/** Renders a finished step. Its conclusion is omitted if the step was skipped. */
export function FinishedStep({ lessons, step, isLast, isSkipped }: FinishedStepProps) {
  const choice = lessons.current.value?.choice;
  return (
    <section class={isLast && !isSkipped ? 'done last' : 'done'}>
      <pre class="summary">
        {isSkipped ? '–' : '✓'} {lessons.commandLine(step.command)}
      </pre>
      {step.prediction && !isSkipped && <Answer prediction={step.prediction} choice={choice} />}
      <p>{isSkipped ? 'Skipped.' : markdown(step.explanation)}</p>
      {isLast && step.etcdctl && <EtcdctlCommand {...step.etcdctl} />}
    </section>
  );
}

/** In the playground, the command is folded, to leave room for the next step. */
function EtcdctlCommand({ purpose, command }: NonNullable<LessonStep['etcdctl']>) {
  const content = (
    <>
      <p>{purpose}</p>
      <LessonCommand text={command} terminal="first" />
    </>
  );
  if (embedder.value === undefined) return content;
  return (
    <details>
      <summary>With etcdctl</summary>
      {content}
    </details>
  );
}

/** Renders text between backticks as code. It makes no links, because the text may be a user's. */
export const withInlineCode = (text: string) =>
  text.split(/`([^`]+)`/).map((part, n) => (n % 2 === 1 ? <code key={n}>{part}</code> : part));

/** Renders Markdown `code` and [links](https://…). */
export const markdown = (text: string) =>
  text.split(/(\[[^\]]+\]\([^)]+\))/).map((part, n) => {
    const [, label, url] = /^\[(.+)\]\((.+)\)$/.exec(part) ?? [];
    if (url === undefined) return withInlineCode(part);
    return (
      <a key={n} href={url} target="_blank" rel="noreferrer">
        {label}
      </a>
    );
  });
