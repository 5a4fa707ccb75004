// Types for captions and caption templates. A template applies to one scene, optionally under a
// condition.
import type { Evidence } from './detail-panel.js';
import type { Memory } from '../state/event-store.js';
import type { MemberNow } from '../view-model/members.js';
import type { Picture } from '../view-model/frame.js';
import type { Beat, Scene } from '../playback/schedule.js';
import type { Request } from '../state/records.js';

export interface Words {
  readonly say: string;
  readonly more: string;
  readonly evidence?: Evidence | undefined;
}

/** A lesson's replacement for the caption, with the command to show at the prompt. */
export interface Lesson {
  readonly say: string;
  readonly more: string;
  readonly command?: string;
  readonly isDone: boolean;
}

/** The data that a caption is built from. */
export interface Told {
  readonly memory: Memory;
  readonly beat: Beat;
  readonly picture: Picture;
  readonly members: readonly MemberNow[];
  readonly leader: MemberNow | undefined;
}

export interface About extends Told {
  readonly request: Request;
  /** The value summary of the key that the request changed. */
  readonly summary: string;
  readonly revision: number;
}

export interface Sentence<Of> {
  readonly scene: Scene;
  readonly when?: (about: Of) => boolean;
  readonly say: (about: Of) => string;
  readonly more: (about: Of) => string;
  readonly evidence?: (about: Of) => Evidence;
}

export type RequestSentence = Sentence<About>;
export type OtherSentence = Sentence<Told>;
