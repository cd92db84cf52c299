"""From outcomes to text, JSON and pictures."""
