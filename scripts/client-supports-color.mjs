// Replaces `supports-color` in `frontdesk/client`. The package `debug` loads it if it is installed,
// which it is only with the development tools. The bundle must not depend on that.
export const level = 0;
