// The script of an experiment: the last step's result, the next step, and a picture of the goal.
import { useMemo } from 'preact/hooks';
import { pluralize } from '../../../runtime/pluralize.js';
import { replay, type Position } from '../../lab/position.js';
import { links } from '../../lessons/links.js';
import { Answer, markdown, Question } from '../components/lesson-step.js';
import { Button } from './buttons.js';
import type { ControlsProps } from './lab-controls.js';

const definitions = {
  Member: 'One server. The leader takes the writes, and the followers copy its log.',
  'Log, entry': 'A member’s list of writes, and one item of it, with its index and its term.',
  Term: 'A numbered period with at most one leader. A member that sees a later term joins it as a follower.',
  'Time out': 'Stop waiting for a leader, and become a candidate: ask for votes in the next term.',
  RequestVote: 'A member grants one vote in each term, and none if its own log is more up to date.',
  'More up to date': 'The last entry has a later term, or the same term and a higher index.',
  PreVote: 'Asks whether an election could be won. A real timer sends it first.',
  AppendEntries: 'The leader sends an entry, which the follower stores if it has the one before.',
  Heartbeat: 'The leader shows that it is up. A reply makes it ask about unconfirmed entries.',
  'Commit, apply': 'A committed entry is final. Each member then applies it, which here sets x.',
  'Current-term rule':
    'A leader commits only when a majority has an entry of its own term. That commits the earlier entries too.',
  'timer, vote': 'The clock ticks until the member times out, and its vote in this term.',
  'match, next': 'The last entry that the leader knows this member to share, and the next to send.',
  'Run until quiet': 'Deliver all messages, and those that they cause, until none are left.',
};

export function Guide({ controls }: ControlsProps) {
  const { experiment, step, commands } = controls.position.value;
  const next = experiment.steps[step];
  const hasLeftScript = experiment.steps.length > 0 && commands.length > 0;
  return (
    <aside aria-label="Guide">
      <div class="lab-script" aria-live="polite">
        {hasLeftScript ? (
          <>
            <p>
              You have left the script, with {pluralize(commands.length, 'command')} of your own.
            </p>
            {next && <p>Its next step was: {next.action}</p>}
            <Button onPress={controls.returnToScript}>Back to the script</Button>
          </>
        ) : (
          <Script controls={controls} />
        )}
      </div>
      <Goal experiment={experiment} step={step} />
      <details open={experiment.steps.length === 0}>
        <summary>What the words mean</summary>
        {Object.entries(definitions).map(([word, meaning]) => (
          <p key={word}>
            <b>{word}:</b> {meaning}
          </p>
        ))}
      </details>
      <small>
        {markdown(
          `This runs the store’s own Raft code. Figures and sections are those of [the Raft paper](${links.raftPaper}) by Ongaro and Ousterhout.`,
        )}
      </small>
    </aside>
  );
}

function Script({ controls }: ControlsProps) {
  const { experiment, step } = controls.position.value;
  const { steps, introduction, recap } = experiment;
  const [last, next] = [steps[step - 1], steps[step]];
  const choices = controls.choices.value;
  return (
    <>
      {last?.prediction && <small>{last.prediction.question}</small>}
      {last?.prediction && <Answer prediction={last.prediction} choice={choices.get(last)} />}
      <p>{last?.result ?? introduction}</p>
      {next && (
        <p class="lab-next">
          <b>
            Step {step + 1} of {steps.length}:
          </b>{' '}
          {next.action}
        </p>
      )}
      {next?.prediction && (
        <Question
          prediction={next.prediction}
          choice={choices.get(next)}
          onChoose={controls.choose.bind(controls, next)}
        />
      )}
      {next && (
        <Button onPress={controls.runStep}>
          Run this step <kbd>N</kbd>
        </Button>
      )}
      {!next && recap !== undefined && (
        <p class="lab-next">
          <b>Recap:</b> {recap}
        </p>
      )}
    </>
  );
}

/** The picture comes from a replay of the script, so the two cannot disagree. */
function Goal({ experiment, step }: Omit<Position, 'commands'>) {
  const index = experiment.steps.findIndex(({ goal }, n) => goal !== undefined && n + 1 >= step);
  const members = useMemo(
    () => replay({ experiment, step: index + 1, commands: [] }).listMembers(),
    [experiment, index],
  );
  const goal = experiment.steps[index]?.goal;
  if (goal === undefined) return null;
  return (
    <figure>
      <figcaption>
        <b>Goal:</b> {goal}
      </figcaption>
      {members.map(({ name, entries }) => (
        <div key={name}>
          <b>{name}</b>
          {entries.map(({ term }, n) => (
            <span key={n} class="cell" style={{ '--term': String(term) }}>
              t{term}
            </span>
          ))}
        </div>
      ))}
    </figure>
  );
}
