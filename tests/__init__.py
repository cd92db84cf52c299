"""The tests of modelcheck. README.md describes the directories, commands and conventions."""
