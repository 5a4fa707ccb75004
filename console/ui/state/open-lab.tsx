// Loads the Raft lab when it is first opened. No other module of the page imports it.
import type { AppState } from './app-state.tsx';
import { isLabLink } from './lab-link.ts';

const loadLab = () => import('../lab/lab-dialog.tsx');
let lab: Awaited<ReturnType<typeof loadLab>> | undefined;

/** Without a link, the lab continues where it was closed. */
export async function openLab(
  app: AppState,
  link?: string,
  previousLink = location.hash,
): Promise<void> {
  try {
    lab = await loadLab();
  } catch {
    app.controls.errorMessage.value = 'The Raft lab did not load. Reload the page to try again.';
    return;
  }
  const hasLeftWhileLoading = link !== undefined && link !== location.hash;
  if (!hasLeftWhileLoading) lab.showLab(app, link, previousLink);
}

export function followLabLinks(app: AppState): void {
  const follow = (previousLink: string): void => {
    if (isLabLink(location.hash)) void openLab(app, location.hash, previousLink);
    else lab?.hideLab();
  };
  addEventListener('hashchange', ({ oldURL }) => {
    follow(new URL(oldURL).hash);
  });
  follow('');
}
