import { place } from './dom';
import { readFilm } from './film';
import { show } from './show';

show(readFilm(place('film').textContent ?? '[]'));
