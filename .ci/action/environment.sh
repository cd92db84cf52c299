# Each step of the action that starts Python reads this first. PYTHON is the path from setup-python.

# The Linux builds of setup-python look for libpython in the runner's tool cache, which a container
# has elsewhere. setup-python would set this too, but only along with the PATH of the user's job.
if [ -n "$PYTHON" ] && [ "$RUNNER_OS" = Linux ]; then
  export LD_LIBRARY_PATH="${PYTHON%/bin/*}/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
fi

venv="$RUNNER_TEMP/modelcheck"
bin="$venv/bin"
[ "$RUNNER_OS" != Windows ] || bin="$venv/Scripts"
report="$RUNNER_TEMP/modelcheck-report"
