// Tells the learner that a lesson or a challenge is written for a cluster of another size.
import type { AppState } from '../state/app-state.tsx';
import { embedder } from '../state/embedder.tsx';

export function ClusterSizeNotice({ app, needed }: { app: AppState; needed: 3 | 5 }) {
  const count = app.hello.value?.members.length ?? needed;
  if (count === needed) return null;
  const page = embedder.value;
  return (
    <p class="step-actions">
      <span class="error">
        This needs {needed} members, and the cluster has {count}.
      </span>
      {page ? (
        <button type="button" onClick={page.restartWith.bind(page, needed)}>
          Start {needed} members
        </button>
      ) : (
        <code>frontdesk learn --members {needed}</code>
      )}
    </p>
  );
}
