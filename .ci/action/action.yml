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
  report:
    description: The name of the artifact with the HTML report of `check`. Empty for no report.
    default: modelcheck-report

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
        "$bin/python" -m pip install --quiet --prefer-binary "$GITHUB_ACTION_PATH/../.."

    - name: Run modelcheck
      shell: bash
      env:
        FILES: ${{ inputs.files }}
        COMMAND: ${{ inputs.command }}
        OPTIONS: ${{ inputs.options }}
        REPORT: ${{ inputs.report }}
      run: |
        case "$COMMAND" in
          check | prove) ;;
          *) echo "::error::the input 'command' must be check or prove"; exit 2 ;;
        esac
        bin="$RUNNER_TEMP/modelcheck/bin"
        [ -d "$bin" ] || bin="$RUNNER_TEMP/modelcheck/Scripts"
        set -o noglob
        words=($OPTIONS)
        if [ "$COMMAND" = check ] && [ -n "$REPORT" ]; then
          words+=(--html "$RUNNER_TEMP/modelcheck-report")
        fi
        words+=(--format github --paths-only --)
        IFS=$'\r\n'
        exec "$bin/modelcheck" "$COMMAND" "${words[@]}" $FILES

    - name: Upload the report
      if: ${{ !cancelled() && inputs.command == 'check' && inputs.report != '' }}
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.report }}
        path: ${{ runner.temp }}/modelcheck-report
        overwrite: true
