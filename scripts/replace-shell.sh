# Makes the last command of an npm script replace the shell, in a way that cmd.exe also accepts:
#
#   node scripts/prepare.mjs && set _=; . scripts/replace-shell.sh && node PROGRAM
#
# npm forwards signals only to the shell that runs a script, and Debian's sh does not pass them on,
# so the program has to take over the shell's process. cmd.exe has no `exec`. It reads the middle
# part as one assignment to an unused variable, and never opens this file.

# In sh, the semicolon ends the && chain, so a failure of the previous command is checked here.
[ $? -eq 0 ] || exit 1

node() { exec node "$@"; }
