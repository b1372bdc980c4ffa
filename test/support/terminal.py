"""Runs a command on a pseudo-terminal: standard input is what is typed, standard output is the screen."""
import os
import pty
import sys

sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))
