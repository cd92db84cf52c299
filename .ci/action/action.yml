name: modelcheck
description: Checks specifications, annotates what fails, and draws counterexamples in the job's summary.

inputs:
  files:
    description: Files or directories, one on each line.
    required: true
  command:
    description: "`check` or `prove`."
    default: check
  options:
    description: "Options of the command, split at white space: `--seconds 600 --junit report.xml`."
    default: ""

runs:
  using: composite
  steps:
    - id: python
      uses: actions/setup-python@v5
      with:
        python-version: "3.12"
        update-environment: false

    # Inputs reach the shell as variables, never as a part of its script.
    - name: Install modelcheck
      shell: bash
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
      run: |
        "$PYTHON" -m venv "$RUNNER_TEMP/modelcheck"
        bin="$RUNNER_TEMP/modelcheck/bin"
        [ -d "$bin" ] || bin="$RUNNER_TEMP/modelcheck/Scripts"
        "$bin/python" -m pip install --quiet "$GITHUB_ACTION_PATH/../.."

    - name: Run modelcheck
      shell: bash
      env:
        FILES: ${{ inputs.files }}
        COMMAND: ${{ inputs.command }}
        OPTIONS: ${{ inputs.options }}
      run: |
        case "$COMMAND" in
          check | prove) ;;
          *) echo "::error::the input 'command' must be check or prove"; exit 2 ;;
        esac
        bin="$RUNNER_TEMP/modelcheck/bin"
        [ -d "$bin" ] || bin="$RUNNER_TEMP/modelcheck/Scripts"
        set -o noglob
        words=($OPTIONS --format github --paths-only --)
        IFS=$'\r\n'
        exec "$bin/modelcheck" "$COMMAND" "${words[@]}" $FILES
