// Reads a caption of the lab as a student would, and checks each of its claims against the states.
import assert from 'node:assert/strict';
import type { LabMember, LabState } from '../../../../console/lab/lab-state.ts';

/** One clause: its members and numbers in the order of the text, and the states around its action. */
interface Claim {
  readonly named: LabMember[];
  readonly numbers: number[];
  readonly all: readonly LabMember[];
  readonly majority: number;
  readonly was: (member: LabMember) => LabMember;
  readonly isPending: (from: LabMember, to: LabMember, type: string, test?) => boolean;
  readonly wasHeartbeatTaken: (leader: LabMember, follower: LabMember) => boolean;
  readonly wasTaken: (from: LabMember | undefined, to: LabMember) => boolean;
}

const is = (member: LabMember, role: string, term = member.term): boolean =>
  member.isRunning && member.role === role && member.term === term;

const holdersOf = (all: readonly LabMember[], owner: LabMember, index: number): LabMember[] =>
  all.filter(({ entries }) => entries[index - 1]?.term === owner.entries[index - 1].term);

const areSame = (named: readonly LabMember[], others: readonly LabMember[]): boolean =>
  named.length === others.length && named.every((it) => others.includes(it));

/** Tests each member of a clause against its last one, as in "S2 and S3 vote for S1". */
const towardsLast = ({ named }: Claim, test: (member: LabMember, last: LabMember) => boolean) =>
  named.slice(0, -1).every((it) => test(it, named.at(-1)));

const hearsLeader = (member: LabMember, leader: LabMember): boolean =>
  is(leader, 'leader') &&
  member.isRunning &&
  member.isCutOff === leader.isCutOff &&
  member.term <= leader.term;

const checks: [RegExp, (claim: Claim) => boolean][] = [
  [
    /stops with an error|crashes, but/,
    ({ named: [it], was }) => was(it).isRunning && !it.isRunning,
  ],
  [/restarts as a follower/, ({ named: [it], was }) => !was(it).isRunning && is(it, 'follower')],
  [/is cut off by/, ({ named: [it] }) => it.isCutOff],
  [/no longer cut off/, ({ named: [it] }) => !it.isCutOff],
  [/partition ends/, ({ all }) => !all.some((it) => it.isCutOff)],
  [
    /so it is the leader of term/,
    ({ named: [it], numbers: [term], majority }) =>
      is(it, 'leader', term) && it.voteCount >= majority,
  ],
  [
    /deletes? the entries/,
    ({ named, was }) =>
      named.every((it) => was(it).entries.some(({ term }, n) => it.entries[n]?.term !== term)),
  ],
  [
    /stops leading/,
    ({ named: [it], numbers: [term], was }) =>
      is(was(it), 'leader') &&
      it.isRunning &&
      it.role !== 'leader' &&
      it.term === (term ?? was(it).term),
  ],
  [
    /commits entr/,
    ({ named: [it], numbers, all, majority, was }) =>
      is(it, 'leader') &&
      was(it).commit === numbers[0] - 1 &&
      it.commit === numbers.at(-1) &&
      holdersOf(all, it, it.commit).length >= majority,
  ],
  [
    /does not commit it/,
    ({ named: [it], numbers: [index] }) =>
      is(it, 'leader') &&
      it.majorityIndex === index &&
      it.commit < index &&
      it.entries[index - 1].term < it.term,
  ],
  [
    /has lost the election/,
    ({ named: [it], numbers: [term], majority }) =>
      is(it, 'follower', term) && it.vote === it.name && it.voteCount < majority,
  ],
  [
    /votes that it needs/,
    ({ named: [it], numbers: [count, needed, term], majority }) =>
      is(it, 'candidate', term) && it.voteCount === count && needed === majority && count < needed,
  ],
  [
    /becomes? (a )?candidates? in/,
    ({ named, numbers: [term], all, was }) =>
      areSame(
        named,
        all.filter((it) => is(it, 'candidate', term) && was(it).term < term),
      ),
  ],
  [
    /timers? of .* out/,
    ({ named, all, isPending }) =>
      named.every(
        (it) => is(it, 'pre-candidate') && all.some((to) => isPending(it, to, 'pre-vote')),
      ),
  ],
  [
    /starts an election only/,
    ({ named: [it], numbers: [needed], majority }) =>
      is(it, 'pre-candidate') && needed === majority,
  ],
  [
    /votes? for S\d in term/,
    (claim) =>
      towardsLast(
        claim,
        (it, { name }) => it.isRunning && it.vote === name && it.term === claim.numbers[0],
      ),
  ],
  [
    /would vote for S/,
    (claim) =>
      towardsLast(claim, (it, to) =>
        claim.isPending(it, to, 'pre-vote-reply', (reply) => reply.granted),
      ),
  ],
  [
    /refuses? the request/,
    (claim) =>
      towardsLast(
        claim,
        (it, from) =>
          it.isRunning &&
          claim.wasTaken(from, it) &&
          (it.vote !== from.name || claim.was(it).vote === from.name),
      ),
  ],
  [
    /yet: only/,
    ({ named: [it, ...holders], numbers: [index, needed], all, majority }) =>
      is(it, 'leader') &&
      it.commit < index &&
      areSame(holders, holdersOf(all, it, index)) &&
      needed === majority &&
      holders.length < needed,
  ],
  [
    /yet: a majority has it/,
    ({ named: [it], numbers: [index], all, majority }) =>
      is(it, 'leader') && it.majorityIndex < index && holdersOf(all, it, index).length >= majority,
  ],
  [
    /adds a client’s write/,
    ({ named: [it], numbers: [value, index] }) =>
      is(it, 'leader') && it.entries[index - 1].content === `x=${value}`,
  ],
  [
    /stores? entr/,
    ({ named, numbers: [index], was }) =>
      named.every(
        (it) => it.isRunning && was(it).entries.length < index && it.entries.length >= index,
      ),
  ],
  [
    /lacks? an earlier entry/,
    (claim) =>
      towardsLast(claim, (it, to) =>
        claim.isPending(it, to, 'append-reply', (reply) => reply.rejected),
      ),
  ],
  [
    /entry \d+ \S+ is committed/,
    ({ named, numbers: [index] }) => named.every((it) => it.isRunning && it.commit === index),
  ],
  [
    /from an earlier term/,
    (claim) => towardsLast(claim, (it, from) => it.isRunning && claim.wasTaken(from, it)),
  ],
  [
    /now (a )?followers?/,
    ({ named, numbers: [term] }) => named.every((it) => is(it, 'follower', term)),
  ],
  [
    /learns that S.* entry/,
    ({ named: [it, ...followers], numbers: [index] }) =>
      is(it, 'leader') &&
      followers.every(({ name }) =>
        it.progress.some(({ member, match }) => member === name && match === index),
      ),
  ],
  [
    /asks S.* logs match|sends entry/,
    ({ named: [it, ...others], isPending }) =>
      is(it, 'leader') && others.every((to) => isPending(it, to, 'append')),
  ],
  [
    /sends a heartbeat/,
    ({ named: [it, ...others], isPending }) =>
      is(it, 'leader') && others.every((to) => isPending(it, to, 'heartbeat')),
  ],
  [/tells? S/, (claim) => towardsLast(claim, (it, to) => claim.isPending(it, to, 'append-reply'))],
  [/network drops/, ({ named, wasTaken }) => named.every((it) => wasTaken(undefined, it))],
  [
    /cannot reach/,
    ({ named, all, wasTaken }) =>
      named.every((it) =>
        all.some((from) => wasTaken(from, it) && (!it.isRunning || from.isCutOff !== it.isCutOff)),
      ),
  ],
  [
    /No role, term or log changes/,
    ({ all, was }) =>
      all.every(
        (it) =>
          it.role === was(it).role &&
          it.term === was(it).term &&
          it.entries.length === was(it).entries.length,
      ),
  ],
  [/All members are down/, ({ all }) => !all.some((it) => it.isRunning)],
  [/There is no leader/, ({ all }) => !all.some((it) => is(it, 'leader'))],
  [
    /no heartbeats from/,
    ({ named, all }) =>
      named.every(
        (it) =>
          it.isRunning && it.role !== 'leader' && !all.some((leader) => hearsLeader(it, leader)),
      ),
  ],
  [
    /leads term \d+,/,
    ({ named: [it, ...followers], numbers: [term], all, wasHeartbeatTaken }) => {
      const reachable = all.filter((other) => other.role !== 'leader' && hearsLeader(other, it));
      const served = reachable.filter((other) => wasHeartbeatTaken(it, other));
      return is(it, 'leader', term) && areSame(followers, served.length > 0 ? served : reachable);
    },
  ],
];

/** Logs can differ at an index, so a clause must name the content of its subject's entry. */
function namesContent(clause: string, { named: [subject] }: Claim): boolean {
  const [, index] = /entry (\d+)/.exec(clause) ?? [];
  return index === undefined || clause.includes(subject.entries[Number(index) - 1].content);
}

/** Fails for a claim that is false, and for one that it does not know. */
export function checkCaption(caption: string, before: LabState, after: LabState): void {
  assert.match(caption, /^[A-Z][^.]+\.$/, 'the caption is one sentence');
  if (caption.startsWith('The current-term rule')) {
    assert.equal(caption.endsWith('is on.'), after.isRuleOn);
    return;
  }
  const all = after.members;
  for (const clause of caption.split('; ')) {
    const [, check] = checks.find(([pattern]) => pattern.test(clause)) ?? [];
    const claim: Claim = {
      named: (clause.match(/S\d/g) ?? []).map((name) => all.find((it) => it.name === name)),
      numbers: (clause.replace(/\(.*\)/, '').match(/(?<!S)\b\d+/g) ?? []).map(Number),
      all,
      majority: Math.floor(all.length / 2) + 1,
      was: (member) => before.members[all.indexOf(member)],
      isPending: (from, to, type, test = () => true) =>
        after.messages.some(
          (it) =>
            it.sender === from.name &&
            it.to === to.name &&
            it.message.type === type &&
            test(it.message),
        ),
      wasHeartbeatTaken: (leader, follower) =>
        before.messages.some(
          ({ id, sender, to, message }) =>
            message.type.startsWith('heartbeat') &&
            [sender, to].includes(leader.name) &&
            [sender, to].includes(follower.name) &&
            !after.messages.some((it) => it.id === id),
        ),
      wasTaken: (from, to) =>
        before.messages.some(
          ({ id, sender, to: receiver }) =>
            receiver === to.name &&
            sender === (from?.name ?? sender) &&
            !after.messages.some((it) => it.id === id),
        ),
    };
    assert(check?.(claim) && namesContent(clause, claim), `the state contradicts "${clause}"`);
  }
}
