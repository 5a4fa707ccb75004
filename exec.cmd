@rem Runs its arguments as a command, because cmd.exe lacks the `exec` that `npm start` uses.
@rem The failing goto ends the batch file first, so Ctrl-C does not ask "Terminate batch job?".
@goto #_undefined_# 2>NUL || title %COMSPEC% & %*
