// The script of an experiment: the last step's result, the next step, and a picture of the goal.
import { useMemo } from 'preact/hooks';
import { pluralize } from '../../../runtime/pluralize.js';
import { experiments } from '../../lab/experiments/experiments.js';
import { replay, type Position } from '../../lab/position.js';
import { links } from '../../lessons/links.js';
import { Answer, markdown, Question } from '../components/lesson-step.js';
import { Button } from './buttons.js';
import { hasLeftScript, type ControlsProps } from './lab-controls.js';

const definitions = {
  Member: 'One server. The leader takes the writes, and the followers copy its log.',
  'Log, entry': 'A member’s list of writes, and one item of it, with its index and its term.',
  'Empty entry': 'An entry without a write. Each new leader appends one.',
  Majority: 'A quorum: more than half of all members, counting those that are down in the total.',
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
  'timer, vote': 'The number of clock ticks until the member times out, and its vote in this term.',
  'match, next': 'The last entry that the leader knows this member to share, and the next to send.',
  'Receive all': 'Deliver the pending messages to this member.',
  'Wait for a timer': 'Let time pass until a member times out or a heartbeat is due.',
  'Run until quiet': 'Deliver all messages, and those that they cause, until none are left.',
};

export function Guide({ controls }: ControlsProps) {
  const { experiment, step } = controls.position.value;
  return (
    <aside aria-label="Guide">
      <div class="lab-script" aria-live="polite">
        <Script controls={controls} />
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
  const position = controls.position.value;
  const { experiment, step } = position;
  const { steps, recap } = experiment;
  const next = steps[step];
  const choices = controls.choices.value;
  return (
    <>
      {hasLeftScript(position) ? (
        <p>
          You have run {pluralize(position.commands.length, 'command')} of your own.{' '}
          {next &&
            next.rewindsTo === undefined &&
            'Finish the step by hand to continue the script, or try something else.'}
        </p>
      ) : (
        <LastResult controls={controls} />
      )}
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
      {!next && recap !== undefined && (
        <p class="lab-next">
          <b>Recap:</b> {recap}
        </p>
      )}
      {steps.length > 0 && <ScriptButton controls={controls} />}
    </>
  );
}

function LastResult({ controls }: ControlsProps) {
  const { experiment, step } = controls.position.value;
  const last = experiment.steps[step - 1];
  const choices = controls.choices.value;
  return (
    <>
      {last?.prediction && <small>{last.prediction.question}</small>}
      {last?.prediction && <Answer prediction={last.prediction} choice={choices.get(last)} />}
      <p>{last?.result ?? experiment.introduction}</p>
    </>
  );
}

function ScriptButton({ controls }: ControlsProps) {
  const position = controls.position.value;
  const { experiment, step } = position;
  if (hasLeftScript(position) || step < experiment.steps.length)
    return (
      <Button onPress={controls.followScript}>
        {hasLeftScript(position) ? 'Back to the script' : 'Run this step'} <kbd>N</kbd>
      </Button>
    );
  const next = experiments[experiments.indexOf(experiment) + 1] ?? experiments[0];
  return <Button onPress={controls.start.bind(controls, next)}>Next experiment</Button>;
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
