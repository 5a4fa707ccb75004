// Saves the learner's progress in the browser. All tabs share the completed lessons, and each tab
// has its own open lesson.
import type { Hello } from '../../api-types.ts';
import type { Time } from '../../events.ts';
import type { LessonPosition } from '../../lessons/progress.ts';

export interface OpenLesson extends LessonPosition {
  readonly beganAt: Time;
  /** The index of the learner's choice in the lesson's prediction. */
  readonly choice?: number | undefined;
}

export interface SavedTab {
  readonly open?: (OpenLesson & { readonly title: string }) | undefined;
  /** The cluster in which the steps of that lesson were made. */
  readonly cluster?: Pick<Hello, 'kubeconfig' | 'startedAt'> | undefined;
}

export interface SavedLessons {
  /** The titles of the completed lessons and challenges. */
  readonly done?: readonly string[];
  /** The types of the control commands that a step has offered. */
  readonly introduced?: readonly string[];
  readonly lacksKubectl?: boolean;
  /** A new tab continues with the lesson of the tab that was used last. */
  readonly lastTab?: SavedTab;
}

const storageKey = 'frontdesk-lessons';

export function loadLessons(): SavedLessons {
  try {
    const cookie = new RegExp(`(?:^|; )${storageKey}=([^;]*)`).exec(document.cookie)?.[1];
    const text =
      cookie === undefined ? localStorage.getItem(storageKey) : decodeURIComponent(cookie);
    // Safe because `saveLessons` wrote it.
    return JSON.parse(text ?? '') as SavedLessons;
  } catch {
    return {};
  }
}

/**
 * Changes only these properties, because another tab may have saved the others. It uses a cookie,
 * because localStorage belongs to one port and each start has another.
 */
export function saveLessons(changes: SavedLessons): void {
  const { done, introduced, lacksKubectl, lastTab } = { ...loadLessons(), ...changes };
  const text = JSON.stringify({ done, introduced, lacksKubectl, lastTab });
  const yearSeconds = 365 * 24 * 3600;
  document.cookie = `${storageKey}=${encodeURIComponent(text)}; Max-Age=${yearSeconds}; SameSite=Strict`;
  if (document.cookie.includes(`${storageKey}=`)) return;
  try {
    // Chromium keeps no cookie for a page that is opened as a file.
    localStorage.setItem(storageKey, text);
  } catch {
    // The browser allows no storage, so the progress lasts as long as the page.
  }
}

export function loadTab(): SavedTab {
  try {
    // Safe because `saveTab` wrote it.
    return JSON.parse(sessionStorage.getItem(storageKey) ?? '') as SavedTab;
  } catch {
    return loadLessons().lastTab ?? {};
  }
}

export function saveTab(tab: SavedTab): void {
  saveLessons({ lastTab: tab });
  try {
    sessionStorage.setItem(storageKey, JSON.stringify(tab));
  } catch {
    // The browser allows no storage.
  }
}
