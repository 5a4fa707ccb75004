// Fetches the details of the selected key or key prefix, and fetches them again when the selection
// or revision changes.
import { signal, useSignalEffect } from '@preact/signals';
import type { Chosen } from './selection.js';
import type { Desk } from './app-state.js';
import type { KeyAnswer, TableAnswer } from './api-types.js';

interface Answer {
  /** The key or key prefix. */
  readonly of: string;
  readonly is: KeyAnswer | TableAnswer;
}

interface Refusal {
  readonly message: string;
  readonly oldest?: number;
}

const answer = signal<Answer | undefined>(undefined);
/** The error of the last fetch. For a compacted revision, it includes the oldest available one. */
export const refusal = signal<Refusal | undefined>(undefined);
let last = '';

async function read(of: string, path: string, query: Record<string, string>): Promise<void> {
  const asked = `${path}?${new URLSearchParams(query).toString()}`;
  last = asked;
  const told = await fetch(asked).catch(() => undefined);
  // Safe because the server is ours.
  const body = (await told?.json()) as (Answer['is'] & Partial<Refusal>) | undefined;
  // Ignore a stale response. The viewer can step through changes faster than responses arrive.
  if (last !== asked) return;
  const isRead = told?.ok === true && body !== undefined;
  const { message = 'The server does not answer.', oldest } = body ?? {};
  refusal.value = isRead ? undefined : { message, ...(oldest !== undefined && { oldest }) };
  answer.value = isRead ? { of, is: body } : undefined;
}

function readChosen(chosen: Chosen, revision: number, at: number, reveal: boolean): void {
  const moment = { revision: String(revision), ...(reveal && { reveal: '1' }) };
  if (chosen.type === 'table')
    void read(chosen.folder, 'table', { ...moment, folder: chosen.folder, at: at.toFixed(0) });
  else if (chosen.type === 'change')
    void read(chosen.key, 'key', { key: chosen.key, revision: String(chosen.revision) });
  else if (chosen.type === 'key') void read(chosen.key, 'key', { ...moment, key: chosen.key });
}

export function useAnswer(desk: Desk): void {
  useSignalEffect(() => {
    const chosen = desk.chosen.value;
    const revision = desk.revision.value;
    refusal.value = undefined;
    if (chosen) readChosen(chosen, revision, desk.picture.peek().real, false);
  });
}

export function answerOf(key: string): KeyAnswer | undefined {
  const told = answer.value;
  return told?.of === key && 'key' in told.is ? told.is : undefined;
}

export function tableOf(folder: string): TableAnswer | undefined {
  const told = answer.value;
  return told?.of === folder && 'rows' in told.is ? told.is : undefined;
}

/** Fetches a Secret's value, which the server returns only on explicit request. */
export function reveal(desk: Desk, key: string): void {
  const { real } = desk.picture.peek();
  readChosen({ type: 'key', key }, desk.revision.peek(), real, true);
}
