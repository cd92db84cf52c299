name: modelcheck
description: Runs the checks and proofs of specifications, annotates what fails, and draws counterexamples in the job's summary.

inputs:
  files:
    description: Files or directories, one on each line.
    required: true
  command:
    description: "`check` or `prove`, to run only that command. By default, the checks run, and then the proofs, if there are any."
    default: ""
  options:
    description: "Options of `command`, or by default of the checks, split at white space: `--seconds 600 --junit report.xml`."
    default: ""
  report:
    description: The name of the artifact with the HTML report of the checks and proofs. In a matrix, the default ends in the number of the job. Empty for no report.
    # An upload replaces the artifact of the same name, so each job of a matrix needs its own.
    default: modelcheck-report${{ strategy.job-total > 1 && format('-{0}', strategy.job-index) || '' }}

runs:
  using: composite
  steps:
    - id: python
      uses: actions/setup-python@v7
      with:
        python-version: "3.14"
        update-environment: false

    # Inputs reach the shell as variables, never as a part of its script.
    # Without `-P`, Python would run a `venv.py` or `pip.py` of the checkout.
    - name: Install modelcheck
      id: install
      shell: bash
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
      run: |
        source "$GITHUB_ACTION_PATH/environment.sh"
        "$PYTHON" -P -m venv "$venv"
        "$bin/python" -P -m pip install --quiet --prefer-binary "$GITHUB_ACTION_PATH/../.."

    # A failure names its edit if Git has the merge base. No verdict depends on that, so a fetch may fail.
    - name: Fetch the base branch
      if: ${{ inputs.command != 'prove' }}
      shell: bash
      run: |
        [ -n "$GITHUB_BASE_REF" ] || exit 0
        words=(--quiet --no-tags --no-recurse-submodules)
        if [ "$(git rev-parse --is-shallow-repository)" = true ]; then
          words+=(--deepen=100)
        fi
        branch="+refs/heads/$GITHUB_BASE_REF:refs/remotes/origin/$GITHUB_BASE_REF"
        GIT_TERMINAL_PROMPT=0 git fetch "${words[@]}" origin "$(git rev-parse HEAD)" "$branch" || true

    # Each command adds to the report, so that a later use of the action in the job hides no failure.
    - name: Run the checks
      if: ${{ inputs.command != 'prove' }}
      shell: bash
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
        FILES: ${{ inputs.files }}
        COMMAND: ${{ inputs.command }}
        OPTIONS: ${{ inputs.options }}
        REPORT: ${{ inputs.report }}
      run: |
        case "$COMMAND" in
          "" | check) ;;
          *) echo "::error::the input 'command' must be check or prove"; exit 2 ;;
        esac
        source "$GITHUB_ACTION_PATH/environment.sh"
        set -o noglob
        words=()
        if [ -n "$GITHUB_BASE_REF" ]; then
          words+=(--base "refs/remotes/origin/$GITHUB_BASE_REF")
        fi
        [ -n "$COMMAND" ] || words+=(--before-prove)
        words+=($OPTIONS)
        if [ -n "$REPORT" ]; then
          words+=(--html "$report" --append-html)
        fi
        words+=(--format github --paths-only --)
        IFS=$'\r\n'
        exec "$bin/modelcheck" check "${words[@]}" $FILES

    # This step also runs after a check has failed.
    - name: Run the proofs
      if: ${{ !cancelled() && steps.install.outcome == 'success' && inputs.command != 'check' }}
      shell: bash
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
        FILES: ${{ inputs.files }}
        COMMAND: ${{ inputs.command }}
        OPTIONS: ${{ inputs.options }}
        REPORT: ${{ inputs.report }}
      run: |
        source "$GITHUB_ACTION_PATH/environment.sh"
        set -o noglob
        words=()
        if [ -n "$COMMAND" ]; then
          words+=($OPTIONS)
        else
          words+=(--waive no-proofs)
        fi
        if [ -n "$REPORT" ]; then
          words+=(--html "$report" --append-html)
        fi
        words+=(--format github --paths-only --)
        IFS=$'\r\n'
        paths=()
        skipped=()
        reason='no `proof` block; use `command: prove` for a pipeline or the default proof'
        for path in $FILES; do
          # A file without a `proof` block would get the default proof, which nobody has asked for.
          if [ -n "$COMMAND" ] || [ -d "$path" ] || grep -qsw '^proof' -- "$path" "$path.model"; then
            paths+=("$path")
          else
            echo "skipped ($reason): $path"
            skipped+=("$path")
          fi
        done
        if [ -n "$REPORT" ] && [ "${#skipped[@]}" -gt 0 ]; then
          "$bin/python" -P "$GITHUB_ACTION_PATH/add_to_report.py" "$report" skipped "$reason" "${skipped[@]}"
        fi
        [ -n "$COMMAND" ] || [ "${#paths[@]}" -gt 0 ] || exit 0
        exec "$bin/modelcheck" prove "${words[@]}" "${paths[@]}"

    # A command that rejects its options, or cannot start, has written nothing. The rest may be green.
    - name: Keep the report of a failure red
      if: ${{ failure() && inputs.report != '' }}
      shell: bash
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
      run: |
        source "$GITHUB_ACTION_PATH/environment.sh"
        "$bin/python" -P "$GITHUB_ACTION_PATH/add_to_report.py" "$report" failed

    # No verdict depends on the upload, which GitHub Enterprise Server does not support.
    - name: Upload the report
      id: upload
      if: ${{ !cancelled() && inputs.report != '' }}
      continue-on-error: true
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.report }}
        path: ${{ runner.temp }}/modelcheck-report
        overwrite: true

    - name: Warn of a failed upload
      if: ${{ !cancelled() && steps.upload.outcome == 'failure' }}
      shell: bash
      run: |
        echo "::warning::the HTML report could not be uploaded; set the input 'report' to \"\" to switch it off"
